"""The debrief as one page: HTML that needs nothing else, to project and to print. Colour never says anything alone."""

from html import escape
from typing import Final

from node.reports.html import escaped, section, table, when_of, whole_page, zone_of
from node.text.formatting import span
from node.text.i18n import _, noted
from node.text.labels import in_words
from protocol.zone import local
from sim.exercise.case import Text
from sim.exercise.debrief import Debrief, FactSpread, Happened, Knew
from sim.exercise.score import Came

_WIDTH_PX, _NAME_PX, _LANE_PX, _TOP_PX = 940, 90, 34, 20
_MARKS: Final = (  # what is drawn, in which column, its words
    ("could_ms", "circle", noted("could know it")),
    ("read_ms", "dot", noted("read it")),
    ("acted_ms", "square", noted("wrote about it")),
)


def render_debrief(found: Debrief, language: str) -> str:
    """The page, in the language that is spoken now."""
    case, title = found.case, found.case.title.in_(language)
    parts = [
        _head(found, title, language),
        _figures(found),
        section(_("What was expected, and what came"), _scores(found, language)),
        section(_("How the news spread"), "\n".join(_word(found, word, language) for word in found.words)),
        section(_("What happened"), _time_line(found, language), "rows"),
        _foot(found),
    ]
    if not case.facts:
        del parts[3]
    return whole_page(f"{_('Debrief')}: {title}", language, parts, network=found.network)


def _head(found: Debrief, title: str, language: str) -> str:
    made = _("{network}; played by {teams}; made {time}").format(
        network=found.network, teams=", ".join(team.unit for team in found.case.teams), time=when_of(found.made_ms)
    )
    about = found.case.about.in_(language)
    return f'<h1>{escaped(_("Debrief"))}: {escaped(title)}</h1>\n<p class="made">{escaped(made)}</p>' + (
        f"\n<p>{escaped(about)}</p>" if about else ""
    )


def judged(found: Debrief) -> tuple[int, int, list[str]]:
    """The points scored, the points possible, and each expectation's result in a word."""
    told = [one for one in found.came if one.is_judged]
    return sum(one.points for one in told), sum(one.expected.points for one in told), [*map(_state, found.came)]


def _state(one: Came) -> str:
    return _(_result(one))


def _result(one: Came) -> str:
    if one.told_ms is None:
        return noted("not told")
    if one.deed is None:
        return noted("did not come") if one.is_judged else noted("not over")
    return noted("late") if one.late_ms else noted("in time")


def _figures(found: Debrief) -> str:
    (scored, most, _states), audit = judged(found), found.audit
    results = [*map(_result, found.came)]
    verdict = _("sound") if audit.get("verdict") == "sound" else _("FAULTY")
    figures = (
        (f"{scored} / {most}", _("points")),
        *((results.count(result), _(result)) for result in ("in time", "late", "did not come")),
        (
            verdict,
            _("audit: {signatures} signatures on {entries} entries").format(
                signatures=audit.get("signatures", 0), entries=audit.get("entries", 0)
            ),
        ),
    )
    items = "".join(f"<li><strong>{escaped(figure)}</strong>{escaped(told)}</li>" for figure, told in figures)
    return f'<ul class="figures">{items}</ul>'


def clock(time_ms: int | None) -> str:
    """The hour, as a table shows it."""
    return "" if time_ms is None else local(time_ms).strftime("%H:%M")


# -- what came ----------------------------------------------------------------------------------------


def sentence(came: Came) -> str:
    """A sentence that explains a score."""
    limit = span(came.expected.within_ms)
    if came.told_ms is None:
        return _("it was never told, so nothing was expected")
    if not came.is_judged:
        return _("the exercise ended at {time}, before the {limit} were over; it does not count").format(
            time=clock(came.ended_ms), limit=limit
        )
    if came.deed is None:
        return _("nothing came, though there were {limit} from {time} on").format(limit=limit, time=clock(came.told_ms))
    what = f"{came.deed.type} {came.deed.step}".strip() + f" {came.deed.id[:7]}"
    where = {"what": what, "time": clock(came.deed.time_ms), "limit": limit}
    if came.late_ms:
        late = span(came.late_ms)
        return _("{what} came at {time}, {late} after the {limit} that there were").format(late=late, **where)
    if came.deed.time_ms < came.told_ms:
        return _("{what} was there at {time}, before it was asked for").format(**where)
    after = span(came.deed.time_ms - came.told_ms + 30_000)  # to the nearest minute
    return _("{what} came at {time}, after {after} of {limit}").format(after=after, **where)


def _scores(found: Debrief, language: str) -> str:
    rows = []
    for one, state in zip(found.came, judged(found)[2], strict=True):
        missed = one.is_judged and (one.deed is None or one.late_ms)
        mark = f'<span class="late">{escaped(state)}</span>' if missed else escaped(state)
        rows.append(
            (
                escaped(one.expected.by),
                escaped(one.expected.say.in_(language)),
                mark,
                escaped(sentence(one)),
                f"{one.points} / {one.expected.points}" if one.is_judged else "",
            )
        )
    head = (_("team"), _("expected"), _("came"), _("what is behind it"), _("points"))
    return table(head, rows, ("s", "w", "s", "w", "n"))


# -- who knew -----------------------------------------------------------------------------------------


def stopped(word: FactSpread, knew: Knew) -> str:
    """Where a fact stopped on its way to one team; "" if the team read it."""
    if word.deed is None:
        return _("nobody wrote it down")
    if knew.could_ms is None:
        return _("it never reached them")
    if knew.read_ms is None:
        return _("it was there from {time} on, and nobody read it").format(time=clock(knew.could_ms))
    return ""


def _word(found: Debrief, word: FactSpread, language: str) -> str:
    said = f"<h3>{escaped(word.fact.say.in_(language))}</h3>"
    if word.deed is None and not found.is_complete:
        return f"{said}\n<p>{escaped(_('not judged: the exercise ended before all its events had happened'))}</p>"
    if word.deed is None:
        return f'{said}\n<p class="late">{escaped(_("nobody wrote it down"))}</p>'
    by = _("written by {unit} at {time}: {summary}").format(
        unit=word.deed.unit, time=clock(word.deed.time_ms), summary=in_words(word.deed.summary)
    )
    rows = [
        (
            escaped(knew.unit),
            clock(knew.could_ms),
            clock(knew.read_ms),
            clock(knew.acted_ms),
            f'<span class="late">{escaped(stopped(word, knew))}</span>' if stopped(word, knew) else "",
        )
        for knew in word.teams
    ]
    head = (_("team"), *(_(told) for _name, _shape, told in _MARKS), _("where the word stopped"))
    listed = table(head, rows, ("s", "s", "s", "s", "w"))
    legend = " · ".join(f"{sign} {_(told)}" for sign, (_name, _shape, told) in zip("○●□", _MARKS, strict=True))
    return (
        f"<figure>{said}\n<p>{escaped(by)}</p>\n{_lanes(found, word)}\n"
        f"<figcaption>{escaped(legend)}</figcaption>\n{listed}</figure>"
    )


def _lanes(found: Debrief, word: FactSpread) -> str:
    """A lane for each team, from the writing of it to the last that happened, with its three times."""
    assert word.deed is not None
    start_ms, last = word.deed.time_ms, [one.time_ms for one in found.happened]  # it may be ended before its time
    last += [one.deed.time_ms for one in found.came if one.deed is not None]
    last += [time_ms for knew in word.teams for time_ms in (knew.could_ms, knew.read_ms, knew.acted_ms) if time_ms]
    end_ms = max([*last, start_ms + 60_000])

    def x(time_ms: int) -> float:
        return round(_NAME_PX + 12 + (time_ms - start_ms) / (end_ms - start_ms) * (_WIDTH_PX - _NAME_PX - 40), 1)

    height = _TOP_PX + _LANE_PX * len(word.teams) + 6
    drawn = [
        f'<text x="{_NAME_PX + 12}" y="14" font-size="12">{clock(start_ms)}</text>',
        f'<text x="{_WIDTH_PX - 4}" y="14" font-size="12" text-anchor="end">{clock(end_ms)}</text>',
    ]
    for at, knew in enumerate(word.teams):
        y = _TOP_PX + _LANE_PX * at + _LANE_PX // 2
        drawn.append(f'<text x="0" y="{y + 5}" font-size="14" font-weight="700">{escaped(knew.unit)}</text>')
        drawn.append(f'<line x1="{_NAME_PX + 12}" x2="{_WIDTH_PX - 28}" y1="{y}" y2="{y}" stroke="#999"/>')
        for name, shape, told in _MARKS:
            time_ms = getattr(knew, name)
            if time_ms is not None:
                title = f"<title>{escaped(knew.unit)}: {escaped(_(told))}, {clock(time_ms)}</title>"
                mark = _SHAPES[shape].format(x=x(time_ms), y=y, left=x(time_ms) - 4, top=y - 4)
                drawn.append(f"<g>{title}{mark}</g>")
    label = escape(_("when each team could know it, read it and wrote about it"))
    return f'<svg viewBox="0 0 {_WIDTH_PX} {height}" role="img" aria-label="{label}">{"".join(drawn)}</svg>'


_SHAPES: Final = {
    "circle": '<circle cx="{x}" cy="{y}" r="11" fill="none" stroke="#1c1c1c" stroke-width="2"/>',
    "dot": '<circle cx="{x}" cy="{y}" r="7" fill="#287a3c"/>',
    "square": '<rect x="{left}" y="{top}" width="8" height="8" fill="#fff" stroke="#1c1c1c" stroke-width="2"/>',
}


# -- what happened ------------------------------------------------------------------------------------


def _time_line(found: Debrief, language: str) -> str:
    rows = []
    for one in found.happened:
        came = [came for came in found.came if came.expected.of == one.name]
        items = "".join(f"<li>{escaped(_outcome(item, language))}</li>" for item in came)
        rows.append((clock(one.time_ms), escaped(one.text), _opened(one), f'<ul class="values">{items}</ul>'))
    head = (_("time"), _("what happened"), _("opened"), _("what came of it"))
    return table(head, rows, ("s", "w", "", "w"))


def _opened(one: Happened) -> str:
    told = [f"{unit} {clock(time_ms) or '-'}" for unit, time_ms in one.opened_ms.items()]
    return "\n".join(f'<span class="s">{escaped(line)}</span>' for line in told)


def _outcome(came: Came, language: str) -> str:
    said: Text = came.expected.say
    when = clock(came.deed.time_ms) if came.deed is not None else _state(came)
    return f"{when}  {said.in_(language)}" + (f" ({_('late')})" if came.late_ms else "")


def _foot(found: Debrief) -> str:
    how = _(
        "Checkpoints show who could know a fact, signed readings show who read it, and entries show who acted. "
        "Records that teams sealed for one another are not included."
    )
    zone = _("Times are in the zone {zone}.").format(zone=zone_of(found.case.begins_ms))
    return f'<footer><p class="note">{escaped(how)} {escaped(zone)}</p></footer>'
