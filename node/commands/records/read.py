"""Reading: finding records, and what is known of each."""

import argparse
import json
import sys
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any, Final, cast

from keys.errors import LocalError, UsageError
from keys.files import replace_file
from node.client import Node, open_node
from node.clock import wall_ms
from node.field_lines import lines_of
from node.files import FileStore
from node.home import Home, Past, is_closed, open_home
from node.i18n import _
from node.render import (
    bold,
    entry_line,
    entry_page,
    hit_line,
    masked_text,
    note,
    print_json,
    say,
    say_row,
    table,
    when,
    who_of,
)
from node.requests.index_lag import told_behind
from node.session import digits, home_of
from node.session.answers import (
    answer_map,
    answer_rows,
    open_reading,
    tell_left_out,
    tell_limit,
    tell_missing,
    tell_nothing,
    tell_unread,
)
from node.session.officer_files import saved_searches
from node.session.purpose import purpose, read_one, tell_masked
from node.values import code_text, in_words, unit_text
from protocol.codec import Value
from protocol.schema import resolve, step_schemas, type_names, type_schema

_SAVED_MAX: Final = 200


# -- one record ---------------------------------------------------------------------------------------


def show(args: argparse.Namespace) -> int:
    """`show`: exit 1 when nothing is known."""
    home = home_of(args)
    with open_reading(args) as node:
        found = read_one(args, node, "show", prefix=digits(args.id))
        if not isinstance(found, dict):
            from node.commands.records.suggestions import nearest_ids

            tell_nothing(node, as_json=args.json)
            if not args.json and (near := nearest_ids(node, digits(args.id))):
                note(_("the nearest id is {ids}").format(ids=near))
            return 1
        if found.get("kind") == "sealed" and "gone" not in found:
            found |= {"note": _("only its readers see what it says"), "told": None}
        if "gone" in found and home.past is not None:
            found["gone"] = _gone_since(home.past, str(found["id"]))
    store = FileStore(home.files_path)
    for item in answer_rows(found.get("files", [])):
        item["here"] = None if is_closed(home) else store.is_whole(bytes.fromhex(item["chunks"]))
    if args.json:
        print_json(found)
    elif "gone" in found:
        from node.commands.access.erase import gone_page

        gone_page(found)
    elif found.get("kind") == "record" and found.get("fields") and found.get("status") != "malformed":
        from node.commands.records.record_page import record_page

        record_page(found, wall_ms())
    else:
        entry_page(found)
    return 0


def _gone_since(past: Past, known: str) -> Value:
    """Who let a text go that was there at a moment of the past: they said so later."""
    with open_node(open_home(past.of)) as node:
        return answer_map(node.ask("show", prefix=known))["gone"]


def history(args: argparse.Namespace) -> int:
    """`history`: who set what when, and what that replaced."""
    with open_reading(args) as node:
        found = read_one(args, node, "history", prefix=digits(args.id))
        if not isinstance(found, dict):
            tell_nothing(node, as_json=args.json)
            return 1
        if "history" not in found:
            from node.session.sealed import closed

            raise closed(str(found["sealed"]))
    if args.json:
        print_json(found)
        return 0
    from node.commands.records.record_page import history_lines, starts

    rows = answer_rows(found["history"])
    for row, start in zip(rows, starts(rows, wall_ms()), strict=True):
        for line in history_lines(row, start):
            say(line)
    return 0


def _text(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def conflicts(args: argparse.Namespace) -> int:
    """`conflicts`: what is not settled; with --take, settle it. Exit 1 when there is none."""
    if args.take:
        if args.id is None:
            raise UsageError(_("which record? give the first digits of its id"))
        from node.commands.records.write import take  # not above: what only reads needs nothing that signs

        return take(args)
    with open_reading(args) as node:
        rows = answer_rows(node.ask("conflicts", **purpose(args)))
    if args.id is not None:
        rows = [row for row in rows if str(row["id"]).startswith(digits(args.id))]
    if args.json:
        print_json(rows)
        return 0 if rows else 1
    for row in rows:
        say_row(f"{row['short']}  {row['type']}  {row['agency']}  {masked_text(row) or in_words(row['summary'])}")
        for name, values in row["conflicts"].items():
            for number, said in enumerate(values, 1):
                value = _("removed") if said.get("removed") else _text(said.get("value"))
                say_row(f"    {name}={number}: {value}  ({who_of(said)}, {when(said['time_ms'])})")
        for proposal in row["proposals"]:
            say("    " + _("proposal {id} by {who}, {time}").format(
                id=proposal["short"], who=who_of(proposal), time=when(proposal["time_ms"])))  # fmt: skip
            for name, value in proposal["set"].items():
                after = _("removed") if value is None else _text(value)
                say_row(f"        {name}: {after}")
    tell_masked(rows)
    if rows:
        note(_("settle with: hamkor conflicts ID --take FIELD=NUMBER; answer a proposal with: hamkor accept PROPOSAL"))
    else:
        note(_("nothing is in conflict here"))
    return 0 if rows else 1


# -- many records -------------------------------------------------------------------------------------


def find(args: argparse.Namespace) -> int:
    """`find`: exit 1 when nothing is known here."""
    home = home_of(args)
    words = _with_saved(home, " ".join(args.words))
    if args.save:
        _save(home, args.save, words)
    form = "json" if args.json else args.format
    with open_reading(args) as node:
        answer = answer_map(node.ask("find", words=words, limit=args.limit, **purpose(args)))
        answer.pop("sealed", None)
        hits = answer_rows(answer["hits"])
        if form == "json":
            print_json(answer)
        elif form == "ids":
            for hit in hits:
                say(str(hit["id"]))
        elif hits:
            if sys.stdout.isatty():
                say(bold(_("KNOWN HERE: {count}").format(count=len(hits))))
            for hit in hits:
                hit_line(hit)
            tell_masked(hits)
            tell_limit(len(hits), args.limit)
        else:
            from node.commands.records.suggestions import refuse_unknown  # not above: it is needed for mistakes only

            refuse_unknown(node, words)
            tell_nothing(node, missing=answer.get("not_heard"))
    if form != "json":
        tell_unread(answer)
        tell_left_out(answer)
        if answer.get("closed"):
            told = _("closed to searches, as nobody has reviewed them: {count} (hamkor review)")
            note(told.format(count=answer["closed"]))
    if answer.get("unreadable") and form != "json":
        note(_("{count} more cannot be read: the store is damaged (hamkor status)").format(count=answer["unreadable"]))
    return 0 if hits else 1


def _with_saved(home: Home, words: str) -> str:
    """The query with each @NAME replaced by the search that was saved so."""
    if "@" not in words:
        return words
    known = saved_searches(home)
    parts = []
    for word in words.split(" "):
        if word.startswith("@") and word[1:] not in known:
            raise UsageError(_("there is no saved search {name}; see: hamkor searches").format(name=word))
        parts.append(known[word[1:]] if word.startswith("@") else word)
    return " ".join(parts)


def _save(home: Home, name: str, words: str) -> None:
    known = saved_searches(home)
    if not name.isidentifier() or len(name) > 40 or len(known) >= _SAVED_MAX:
        raise UsageError(_("a saved search has a short name of letters and digits, such as surxon"))
    _write_saved(home, known | {name: words})


def _write_saved(home: Home, known: Mapping[str, str]) -> None:
    try:
        text = json.dumps(dict(sorted(known.items())), ensure_ascii=False, indent=1)
        replace_file(home.searches_path, (text + "\n").encode())
    except OSError as error:
        raise LocalError("{searches_path}: {strerror}", searches_path=home.searches_path, strerror=error) from None


def searches(args: argparse.Namespace) -> int:
    """`searches`: the saved ones."""
    home = home_of(args)
    known = saved_searches(home)
    if args.forget:
        if args.forget not in known:
            raise UsageError(_("there is no saved search {name}; see: hamkor searches").format(name=args.forget))
        _write_saved(home, {name: words for name, words in known.items() if name != args.forget})
        return 0
    if args.json:
        print_json(known)
    else:
        table((_("name"), _("search")), [(f"@{name}", words) for name, words in sorted(known.items())])
    return 0 if known else 1


def watch(args: argparse.Namespace) -> int:
    """`watch`: new hits as they arrive, until interrupted."""
    home = home_of(args)
    words = _with_saved(home, " ".join(args.words))
    with open_reading(args) as node:
        if sys.stderr.isatty() and not args.json and node.running:
            note(_("what comes and fits {words} is shown here; Ctrl-C ends that").format(words=words))
        for hit in node.follow("watch", words=words, tell_behind=True, **purpose(args)):
            if isinstance(hit, dict) and isinstance(behind := hit.get("behind"), dict):
                note(told_behind(behind))
            elif args.json:
                print_json(hit)
            elif isinstance(hit, dict):
                _say_new(args, node, cast("dict[str, Any]", hit))
    return 0


def _say_new(args: argparse.Namespace, node: Node, hit: dict[str, Any]) -> None:
    """A line as in `news`: a new record, or what was added to one."""
    from node.commands.teamwork.news import news_line  # not above: it builds on this

    if hit["matched"] and not hit.get("masked"):
        whole = node.ask("show", prefix=hit["id"], **purpose(args))
        steps = answer_rows(whole.get("steps")) if isinstance(whole, dict) else []
        hit["steps"] = [step for step in steps if step["id"] in hit["matched"]]
    say_row(news_line(hit, wall_ms()))


def stats(args: argparse.Namespace) -> int:
    """`stats`: seizures by substance, region, month or agency, each event once."""
    with open_reading(args) as node:
        answer = answer_map(node.ask("stats", words=" ".join(args.words), by=args.by, **purpose(args)))
        rows = answer_rows(answer["rows"])
        if args.json:
            print_json(answer)
            return 0 if rows else 1
        tell_unread(answer)
        tell_left_out(answer)
        if answer.get("erased"):
            told = _("records erased since, which may have been counted before: {count}")
            note(told.format(count=answer["erased"]))
        if not rows:
            tell_nothing(node, missing=answer.get("not_heard"))
            return 1
    shown = []
    for row in rows:
        other = ", ".join(f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items())
        shown.append((code_text(args.by, row["key"] or "?"), row["count"], Decimal(row["mass_g"]), other))
    table((_(args.by), _("seizures"), _("grams"), _("beside")), shown)
    if answer["same"]:
        note(_("{count} reports left out: the same event is counted once").format(count=answer["same"]))
    for one, other in cast("list[list[str]]", answer["possibly"]):
        note(_("possibly the same, counted twice until both agencies say so: {one} and {other}").format(
            one=one, other=other))  # fmt: skip
    tell_missing(answer.get("not_heard"))
    return 0


def log(args: argparse.Namespace) -> int:
    """`log`: the newest entries, or from a cursor on; exit 1 when there is none."""
    query: dict[str, Value] = {"limit": args.limit, **purpose(args)}
    if args.key:
        query["key"] = args.key
    if args.since is not None:
        query["cursor"] = args.since
    elif not args.key:
        query["newest"] = True
    with open_reading(args) as node:
        answer = answer_map(node.ask("log", **query))
        entries = answer_rows(answer["entries"])
        if args.json and not args.follow:
            print_json(answer)
        else:
            for entry in entries:
                _print_entry(args, entry)
            tell_masked(entries)
        if args.follow:
            query |= {"cursor": answer["cursor"], "newest": False}
            for item in node.follow("log", **query):
                _print_entry(args, cast("dict[str, Any]", item))
    return 0 if entries else 1


def _print_entry(args: argparse.Namespace, entry: dict[str, Any]) -> None:
    if args.json:
        print_json(entry)
    else:
        entry_line(entry)


# -- types --------------------------------------------------------------------------------------------


def types(args: argparse.Namespace) -> int:
    """`types`: the types of records, or all about one."""
    if args.type is None:
        schemas = {name: type_schema(name) for name in type_names()}
        if args.json:
            print_json({name: {"title": s["title"], "description": s["description"]} for name, s in schemas.items()})
        else:
            table((_("type"), _("what it is"), _("fields that it needs")), [
                (name, _(s["description"]), ", ".join(s["required"])) for name, s in schemas.items()
            ])  # fmt: skip
        return 0
    schema = type_schema(args.type)
    if args.json:
        print_json({"schema": schema, "steps": step_schemas(args.type)})
        return 0
    say(f"{args.type}: {_(schema['description'])}")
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
    say("  " + example_command(args.type))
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
