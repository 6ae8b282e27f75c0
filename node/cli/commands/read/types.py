"""`hamkor types`: describe the types of records, with their fields, codes and a working example."""

from collections.abc import Iterator, Mapping
from typing import Any, cast

from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import print_json, say, table
from node.cli.terminal.session import TerminalSession
from node.text.field_lines import lines_of
from node.text.i18n import _
from protocol.codec import Value
from protocol.schema import resolve, step_schemas, type_names, type_schema


def declare(parser: Parser) -> None:
    runs(parser, types, "hamkor types seizure")
    parser.add_argument("type", nargs="?")


def types(session: TerminalSession, *, type_: str | None) -> int:
    """List the types of records, or describe one in full."""
    if type_ is None:
        schemas = {name: type_schema(name) for name in type_names()}
        if session.json:
            print_json({name: {"title": s["title"], "description": s["description"]} for name, s in schemas.items()})
        else:
            table(
                (_("type"), _("what it is"), _("required fields")),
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
    steps = schema["steps"]
    if steps:
        say()
        for name, step in steps.items():
            fields = ", ".join(f"{field}*" if field in step["required"] else field for field in step["properties"])
            say(f"  hamkor step ID {name}: {_(step['description'])} ({fields})")
    say()
    say(_("* means required. An example:"))
    say("  " + example_command(type_))
    return 0


def _field_rows(schema: Mapping[str, Any], prefix: str) -> Iterator[tuple[str, str, str]]:
    """Yield (name, description, allowed values) for each field and nested field. A required one's name ends in *."""
    for name, field in schema.get("properties", {}).items():
        resolved = resolve(field)
        mark = "*" if name in schema.get("required", ()) else ""
        allowed = " ".join(resolved["enum"]) if "enum" in resolved else ""
        if resolved.get("type") == "array":
            allowed = _("a list")
        elif resolved.get("type") in ("integer", "boolean"):
            allowed = _("a whole number") if resolved["type"] == "integer" else _("yes, no")
        yield f"{prefix}{name}{mark}", _(resolved.get("description", "")), allowed
        nested_schema = resolve(resolved.get("items", {})) if resolved.get("type") == "array" else resolved
        if nested_schema.get("properties"):
            yield from _field_rows(nested_schema, f"{prefix}{name}{'[0]' if resolved.get('type') == 'array' else ''}.")


def example_command(type_name: str) -> str:
    """Return a command that writes the example in a type's schema."""
    words = []
    for name, value in lines_of(cast("dict[str, Value]", type_schema(type_name)["examples"][0]), ""):
        escaped = value.replace("'", "'\\''")
        words.append(
            f"'{name}={escaped}'" if escaped != name and not f"{name}{escaped}".isalnum() else f"{name}={escaped}"
        )
    return f"hamkor add {type_name} " + " ".join(words)
