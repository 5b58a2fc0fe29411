"""Credentials of services outside, by the hvac library. It has no calls for the secrets engine of Kubernetes."""

import json
import os
import unittest

import hvac
import requests
from hvac import exceptions


class UseEngines(unittest.TestCase):
    def setUp(self):
        self.client = hvac.Client(url=os.environ["VAULT_ADDR"], token=os.environ["VAULT_TOKEN"])

    def enable(self, kind):
        self.client.sys.enable_secrets_engine(kind)
        self.addCleanup(self.client.sys.disable_secrets_engine, kind)
        return getattr(self.client.secrets, kind)

    def revoke(self, given):
        self.client.write("sys/leases/revoke", lease_id=given["lease_id"], sync=True)

    def test_aws(self):
        aws, url = self.enable("aws"), os.environ["AWS"]
        aws.configure_root_iam_credentials("AKIAIOSFODNN7EXAMPLE", "secret", "us-east-1", url, url)
        aws.configure_lease("30m", "1h")
        self.assertEqual(aws.read_lease_config()["data"], {"lease": "30m0s", "lease_max": "1h0m0s"})
        policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
        aws.create_or_update_role("app", "iam_user", policy_document=policy, iam_tags=["team=blue"])
        role = aws.read_role("app")["data"]
        self.assertEqual((json.loads(role["policy_document"]), role["iam_tags"]), (policy, {"team": "blue"}))
        given = aws.generate_credentials("app")
        self.assertEqual(given["lease_duration"], 1800)
        self.assertRegex(given["data"]["access_key"], "^AKIA")
        self.revoke(given)
        arn = "arn:aws:iam::123456789012:role/deploy"
        aws.create_or_update_role("deploy", "assumed_role", role_arns=[arn])
        session = aws.generate_credentials("deploy", role_arn=arn, ttl="20m", endpoint="sts", role_session_name="ci")
        self.assertRegex(session["data"]["arn"], "assumed-role/deploy/ci$")
        self.assertTrue(session["data"]["security_token"])
        aws.delete_role("deploy")
        self.assertEqual(aws.list_roles()["data"]["keys"], ["app"])

    def test_ldap(self):
        ldap, people = self.enable("ldap"), "ou=people,dc=example,dc=com"
        ldap.configure("cn=admin,dc=example,dc=com", "admin-pw", "ldap://" + os.environ["LDAP"], userdn=people)
        config = ldap.read_config()["data"]
        self.assertEqual((config["userdn"], "bindpass" in config), (people, False))
        ldap.create_or_update_static_role("bob", "bob", "uid=bob," + people, "1h")
        self.assertEqual(ldap.read_static_role("bob")["data"]["rotation_period"], 3600)
        self.assertEqual(ldap.list_static_roles()["data"]["keys"], ["bob"])
        first = ldap.generate_static_credentials("bob")["data"]["password"]
        ldap.rotate_static_credentials("bob")
        second = ldap.generate_static_credentials("bob")["data"]
        self.assertEqual(second["last_password"], first)
        self.assertNotEqual(second["password"], first)
        ldap.delete_static_role("bob")
        with self.assertRaises(exceptions.InvalidPath):
            ldap.list_static_roles()

    @unittest.skipUnless("CONSUL" in os.environ, "Debian has no Consul")
    def test_consul(self):
        consul, address = self.enable("consul"), os.environ["CONSUL"]
        consul.configure_access(address, os.environ["CONSUL_TOKEN"])
        consul.create_or_update_role("app", policies=["global-management"], ttl="10m")
        self.assertEqual(consul.read_role("app")["data"]["ttl"], 600)
        self.assertEqual(consul.list_roles()["data"]["keys"], ["app"])
        given = consul.generate_credentials("app")
        own = {"url": f"http://{address}/v1/acl/token/self", "headers": {"X-Consul-Token": given["data"]["token"]}}
        self.assertEqual(requests.get(**own).json()["AccessorID"], given["data"]["accessor"])
        self.revoke(given)
        self.assertEqual(requests.get(**own).status_code, 403)
        consul.delete_role("app")
        with self.assertRaises(exceptions.InvalidPath):
            consul.list_roles()


if __name__ == "__main__":
    unittest.main()
