"""The screen on which an officer lets a paired phone ring in the pocket, through the ntfy app."""

from typing import Final

from markupsafe import Markup
from starlette.responses import Response
lazy import segno

from node.text.i18n import _
from node.web.core.request import PageCall, Responder


def pocket(call: PageCall) -> Response:
    """Show the device's secret address for the app, and whether the app is connected."""
    if (ringer := call.workplace.ringer) is None:
        return call.not_found()
    topic = ringer.set_up()
    link = f"ntfy://{ringer.address}/{topic}?display=hamkor"
    picture = segno.make_qr(link).svg_inline(omitsize=True, light="#fff", svgclass="qr", title=_("QR code"))
    qr_code = Markup(picture)  # noqa: S704  # segno escapes the title
    return call.screen("pocket", link=link, qr_code=qr_code, server=f"https://{ringer.address}", topic=topic)


def ring_test(call: PageCall) -> Response:
    """Send the app a message like that of an alert."""
    if (ringer := call.workplace.ringer) is None:
        return call.not_found()
    if ringer.is_connected:
        ringer.ring_test()
        call.shift.announce(
            [(_("The test is sent. If nothing rings, check the phone's sound and notifications."), False)]
        )
    else:
        call.shift.announce([(_("No test was sent, because the app is not connected."), True)])
    return call.go("/pocket")


ADDRESSES: Final[dict[str, Responder]] = {"GET /pocket": pocket, "POST /pocket/test": ring_test}
