"""A case follows its records when they are updated, and does not take a side in a conflict."""

from tests.support.sealed_town import town as town


def open_case(town, record):
    case = town.json("add case title=Burgut", "Karimov")["ids"][0]
    town.ok(f"link {case} {record} --relation includes", "Karimov")
    return case


def test_total_that_rests_on_a_conflict_gives_both_values_and_their_signers(town):
    seizure = town.json("add seizure seized_at=2026-03-14 region=UZ-SU items='opiy 3 kg kukun'", "Karimov")["ids"][0]
    case = open_case(town, seizure)
    town.carry("mia-hq", "imt-4")
    town.ok(f"fix {seizure} items[0].amount=2.05", "Karimov")
    town.ok(f"fix {seizure} items[0].amount=2.6", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    totals = town.ok(f"show {case}").partition("Seized so far")[2].partition("Case history")[0]
    assert all(word in totals for word in ("2.05", "Karimov", "2.6", "Yusupov")), totals


def test_case_lists_the_targets_of_its_alerts_latest_update(town):
    alert = town.json("alert send --to imt-4 --target 25E480GA Stop", "Karimov")["ids"][0]
    for plate in ("30K246MM", "60S274UB"):
        town.ok(f"alert send --update {alert} --target {plate} --allow not-wanted", "Karimov")
    shown = town.ok(f"show {open_case(town, alert)}")
    subjects = shown.partition("People, vehicles and phones")[2].partition("Alerts in force")[0]
    assert [plate in subjects for plate in ("25E480GA", "30K246MM", "60S274UB")] == [False, False, True]
