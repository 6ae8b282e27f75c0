"""The station's TLS certificate in `HOST.pem`, and in `HOST.crt` the authority that devices install to trust it.

The authority's key signs once and is never stored, so a stolen station cannot pose as any other site. An agency that
has an authority of its own supplies `HOST.pem` instead.
"""

import ssl
from datetime import UTC, datetime, timedelta
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Final

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from keys.errors import UsageError
from keys.files import replace_file
from keys.paths import exists
from node.app.station.folder import changing_folder, station_folder
from node.system.clock import machine_ms
from node.text.i18n import _
from node.text.notices import Notice

_VALID: Final = timedelta(days=825)  # the most that Apple's systems accept
_NAME_CHARS_MAX: Final = 40  # of the host in a common name, which may have 64 in all
_WARNING: Final = timedelta(days=60)


def pem_path(host: str) -> Path:
    """Return the file with the station's certificate, any intermediate ones, and its key."""
    return station_folder() / f"{host}.pem"


def authority_path(host: str) -> Path:
    """Return the file that devices install. There is none for an agency's own certificate."""
    return station_folder() / f"{host}.crt"


def is_ip_address(host: str) -> bool:
    """Return whether a valid host is an IPv4 address and not a name."""
    return host.rpartition(".")[2].isdigit()


def load_tls(host: str) -> ssl.SSLContext:
    """Return the server's TLS settings. The first call for a host creates its certificate. Raises UsageError."""
    path = pem_path(host)
    with changing_folder():
        if not exists(path):
            for new_path, content in zip((authority_path(host), path), _create_certificates(host), strict=True):
                replace_file(new_path, content)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    try:
        context.load_cert_chain(path, password="")  # OpenSSL would otherwise ask for one
    except OSError:
        raise _unusable_error(path) from None
    if not _is_for_host(read_certificate(host), host):
        raise UsageError(
            "the certificate in {path} is not for {host}, so browsers would refuse it", path=path, host=host
        )
    return context


def read_certificate(host: str) -> x509.Certificate:
    """Return the station's certificate. Raises UsageError."""
    try:
        return x509.load_pem_x509_certificates(pem_path(host).read_bytes())[0]
    except OSError, ValueError:
        raise _unusable_error(pem_path(host)) from None


def expiry_notices(certificate: x509.Certificate, host: str) -> list[Notice]:
    """Warn if browsers refuse the certificate now, or will within 60 days."""
    now, first, last = _now(), certificate.not_valid_before_utc, certificate.not_valid_after_utc
    if not first <= now <= last:
        text = _("The station's certificate is valid only from {first} to {last}, so devices cannot connect.")
    elif last - now <= _WARNING:
        text = _("The station's certificate expires on {last}. Its admin must renew it, or devices cannot connect.")
    else:
        return []
    advice = _("To renew it, delete or replace {path}, restart the station, and install the new certificate.")
    return [
        Notice(text.format(first=first.date(), last=last.date()), advice.format(path=pem_path(host)), is_alarm=True)
    ]


def _unusable_error(path: Path) -> UsageError:
    return UsageError("{path} must hold a certificate and its key, in PEM format and without a password", path=path)


def _is_for_host(certificate: x509.Certificate, host: str) -> bool:
    """Return whether a certificate names the host where browsers look, in its alternative names."""
    try:
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except x509.ExtensionNotFound:
        return False
    accepted = {host} if is_ip_address(host) else {host, f"*.{host.partition('.')[2]}"}
    return any(str(name.value).lower() in accepted for name in names)


def _now() -> datetime:
    return datetime.fromtimestamp(machine_ms() // 1000, UTC)  # browsers know nothing of an exercise's clock


def _create_certificates(host: str) -> tuple[bytes, bytes]:
    """Return the content of `HOST.crt` and of `HOST.pem`. The authority can vouch for nothing but this host."""
    name = x509.IPAddress(IPv4Address(host)) if is_ip_address(host) else x509.DNSName(host)
    permitted = [
        x509.DNSName("invalid" if is_ip_address(host) else host),
        x509.IPAddress(IPv4Network(host if is_ip_address(host) else "0.0.0.0/32")),
    ]
    authority_key, key = (ec.generate_private_key(ec.SECP256R1()) for _key in range(2))  # browsers refuse Ed25519
    key_id = x509.SubjectKeyIdentifier.from_public_key(authority_key.public_key())
    start = _now() - timedelta(days=1)  # a device's clock may be behind
    issuer = x509.Name.from_rfc4514_string(f"CN=hamkor {host[:_NAME_CHARS_MAX]} {_now():%Y%m%d%H%M%S}")
    builder = x509.CertificateBuilder().issuer_name(issuer).not_valid_before(start).not_valid_after(start + _VALID)
    builder = builder.add_extension(x509.ExtendedKeyUsage([x509.OID_SERVER_AUTH]), critical=False)
    signs_certificates_only = x509.KeyUsage(*(bit == 5 for bit in range(9)))  # keyCertSign: RFC 5280, 4.2.1.3
    authority = (
        builder.subject_name(issuer)
        .public_key(authority_key.public_key())
        .serial_number(x509.random_serial_number())
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(signs_certificates_only, critical=True)
        .add_extension(x509.NameConstraints(permitted, None), critical=True)
        .add_extension(key_id, critical=False)
        .sign(authority_key, hashes.SHA256())
    )
    station = (
        builder.subject_name(x509.Name.from_rfc4514_string("O=hamkor"))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .add_extension(x509.SubjectAlternativeName([name]), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(key_id), critical=False)
        .sign(authority_key, hashes.SHA256())
    )
    secret = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return authority.public_bytes(Encoding.PEM), station.public_bytes(Encoding.PEM) + secret
