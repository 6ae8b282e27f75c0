"""`hamkor types`: the types of records: fields, codes, an example that works."""

from collections.abc import Iterator, Mapping
from typing import Any, cast

from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say, table
from node.text.field_lines import lines_of
from node.text.i18n import _
from protocol.codec import Value
from protocol.schema import resolve, step_schemas, type_names, type_schema


def declare(parser: Parser) -> None:
    """The arguments of `types`."""
    runs(parser, types, "hamkor types seizure")
    parser.add_argument("type", nargs="?")


def types(session: Session, *, type_: str | None) -> int:
    """`types`: the types of records, or all about one."""
    if type_ is None:
        schemas = {name: type_schema(name) for name in type_names()}
        if session.json:
            print_json({name: {"title": s["title"], "description": s["description"]} for name, s in schemas.items()})
        else:
            table(
                (_("type"), _("what it is"), _("fields that it needs")),
                [(name, _(s["description"]), ", ".join(s["required"])) for name, s in schemas.items()],
            )
        return 0
    schema = type_schema(type_)
    if session.json:
        print_json({"schema": schema, "steps": step_schemas(type_)})
        return 0
    say(f"{type_}: {_(schema['description'])}")
    say()
    table((_("field"), _("what"), _("allowed")), list(_field_rows(schema, "")))
    own = schema["steps"]
    if own:
        say()
        for name, step in own.items():
            fields = ", ".join(f"{field}*" if field in step["required"] else field for field in step["properties"])
            say(f"  hamkor step ID {name}: {_(step['description'])} ({fields})")
    say()
    say(_("* is needed. An example:"))
    say("  " + example_command(type_))
    return 0


def _field_rows(schema: Mapping[str, Any], prefix: str) -> Iterator[tuple[str, str, str]]:
    for name, field in schema.get("properties", {}).items():
        full = resolve(field)
        mark = "*" if name in schema.get("required", ()) else ""
        allowed = " ".join(full["enum"]) if "enum" in full else ""
        if full.get("type") == "array":
            allowed = _("a list")
        elif full.get("type") in ("integer", "boolean"):
            allowed = _("a whole number") if full["type"] == "integer" else "yes, no"
        yield f"{prefix}{name}{mark}", _(full.get("description", "")), allowed
        inner = resolve(full.get("items", {})) if full.get("type") == "array" else full
        if inner.get("properties"):
            yield from _field_rows(inner, f"{prefix}{name}{'[0]' if full.get('type') == 'array' else ''}.")


def example_command(type_name: str) -> str:
    """A command that writes the type's example."""
    words = []
    for name, value in lines_of(cast("dict[str, Value]", type_schema(type_name)["examples"][0]), ""):
        plain = value.replace("'", "'\\''")
        words.append(f"'{name}={plain}'" if plain != name and not f"{name}{plain}".isalnum() else f"{name}={plain}")
    return f"hamkor add {type_name} " + " ".join(words)
