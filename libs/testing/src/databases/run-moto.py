"""moto_server, without the work that it repeats for each request. KMS also signs digests, as AWS does."""

import base64
import copy
import functools
import gc
import json
import sys

# What moto loads stays to the end: the collector would look through it again for each 700 new objects.
gc.set_threshold(100_000)

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, utils
from moto import backends
from moto.core import DEFAULT_ACCOUNT_ID, responses
from moto.dynamodb.models.table import Table
from moto.iam import models as iam
from moto.kms.responses import KmsResponse
from moto.server import main


def copied(table, memo):
    """Items are replaced, never changed, by what is put and deleted: the copy for a transaction can share them."""
    other = copy.copy(table)
    other.items = copy.copy(table.items)
    for key, items in table.items.items():
        other.items[key] = copy.copy(items)
    return other


def owner_of(access_key):
    """Partitions that nobody has used have no keys. To look there would make each, with all policies of AWS."""
    for account, partitions in list(iam.iam_backends.items()):
        if any(access_key in used.access_keys for used in list(partitions.values())):
            return account
    return DEFAULT_ACCOUNT_ID


def sign(self, sign_message=KmsResponse.sign):
    """moto ignores MessageType, and hashes a digest again."""
    if self._get_param("MessageType") != "DIGEST":
        return sign_message(self)
    key = self.kms_backend.describe_key(self._get_param("KeyId"))
    name = self._get_param("SigningAlgorithm")
    if name not in key.signing_algorithms:
        return sign_message(self)
    algorithm = getattr(hashes, "SHA" + name[-3:])()
    prehashed = utils.Prehashed(algorithm)
    if name.startswith("ECDSA"):
        how = [ec.ECDSA(prehashed)]
    elif "PSS" in name:
        how = [padding.PSS(padding.MGF1(algorithm), algorithm.digest_size), prehashed]
    else:
        how = [padding.PKCS1v15(), prehashed]
    signature = key.private_key.private_key.sign(base64.b64decode(json.loads(self.body)["Message"]), *how)
    return json.dumps({"KeyId": key.arn, "Signature": base64.b64encode(signature).decode(), "SigningAlgorithm": name})


KmsResponse.sign = sign
Table.__deepcopy__ = copied
iam.get_account_id_from = owner_of
services = tuple(backends.list_of_moto_modules())
backends.list_of_moto_modules = lambda: services
responses.method_names_from_class = functools.cache(responses.method_names_from_class)
main(sys.argv[1:])
