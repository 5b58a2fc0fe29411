"""An application with a periodic token and a database lease. It renews both for each line of input, and never logs in."""

import json
import os
import sys

import hvac

client = hvac.Client(url=os.environ["VAULT_ADDR"], token=os.environ["VAULT_TOKEN"])
credentials = client.secrets.database.generate_credentials("app")
print(json.dumps(credentials), flush=True)

for _ in sys.stdin:
    # As after a failover: the connection to the former server is gone.
    client.adapter.close()
    result = {
        "token_ttl": client.auth.token.renew_self()["auth"]["lease_duration"],
        "lease_ttl": client.sys.renew_lease(credentials["lease_id"])["lease_duration"],
        "secret": client.secrets.kv.v2.read_secret("app", mount_point="kv2")["data"]["data"]["pw"],
    }
    print(json.dumps(result), flush=True)
