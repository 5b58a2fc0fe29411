"""What programs in Python do with Vault, by the hvac library. VAULT_ADDR, VAULT_TOKEN and UNSEAL_KEY name the server."""

import json
import os
import time
import unittest
import uuid

import hvac
from hvac import exceptions

ADDRESS = os.environ["VAULT_ADDR"]

AUTHORITY = """-----BEGIN CERTIFICATE-----
MIIB4TCCAYigAwIBAgIUdNxidUsbaTpq3zVCO7Ekm28FRl0wCgYIKoZIzj0EAwIw
PDELMAkGA1UEBhMCU0UxFjAUBgNVBAoMDU9mZmxpbmUgV29ya3MxFTATBgNVBAMM
DE9mZmxpbmUgUm9vdDAgFw0yNjExMjMyMjM4NTlaGA8yMTI2MTAzMDIyMzg1OVow
PDELMAkGA1UEBhMCU0UxFjAUBgNVBAoMDU9mZmxpbmUgV29ya3MxFTATBgNVBAMM
DE9mZmxpbmUgUm9vdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABJAurv4G4B/n
DB5F75DCru9DjB13oBQ0NKzEmbFttR8JAr8PxVjPGYNUf0k+1jHMXpSNGP+gbLWC
BdORZWdB3O+jZjBkMB0GA1UdDgQWBBSAWGVu13CV3IijIves1BlxYSlHsjAfBgNV
HSMEGDAWgBSAWGVu13CV3IijIves1BlxYSlHsjASBgNVHRMBAf8ECDAGAQH/AgEB
MA4GA1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNHADBEAiAEGaDGd9gRQHHguSSW
xDZgDhYFvlcVzvwAPsPzHYJt0gIgZjVLCiR9o84br9IP3l3v21pH1YVcETESs//w
YhdBOKM=
-----END CERTIFICATE-----
"""


class UseHvac(unittest.TestCase):
    def setUp(self):
        self.client = hvac.Client(url=ADDRESS, token=os.environ["VAULT_TOKEN"])
        self.name = "hvac-" + uuid.uuid4().hex[:8]

    def as_token(self, token):
        return hvac.Client(url=ADDRESS, token=token)

    def test_health_and_status(self):
        self.assertTrue(self.client.is_authenticated())
        self.assertTrue(self.client.sys.is_initialized())
        self.assertFalse(self.client.sys.is_sealed())
        self.assertIn(self.client.sys.read_health_status(method="HEAD").status_code, (200, 429))
        self.assertEqual(self.client.seal_status["t"], 1)
        self.assertTrue(self.client.ha_status["ha_enabled"])
        self.assertIn("leader_address", self.client.sys.read_leader_status())

    def test_unsealing_an_unsealed_node(self):
        self.assertFalse(self.client.sys.submit_unseal_key(os.environ["UNSEAL_KEY"])["sealed"])

    def test_raft(self):
        servers = self.client.sys.read_raft_config()["data"]["config"]["servers"]
        self.assertEqual(sorted(server["node_id"] for server in servers), ["node-1", "node-2", "node-3"])
        self.client.sys.remove_raft_node("nobody")
        with self.assertRaises(exceptions.InvalidRequest):
            self.client.sys.join_raft_cluster("http://127.0.0.1:1")
        state = self.client.read("sys/storage/raft/autopilot/state")["data"]
        self.assertEqual(len(state["servers"]), 3)
        self.client.write("sys/storage/raft/autopilot/configuration", last_contact_threshold="11s")
        settings = self.client.read("sys/storage/raft/autopilot/configuration")["data"]
        self.assertEqual(settings["last_contact_threshold"], "11s")

    def test_database(self):
        self.client.sys.enable_secrets_engine("database", path=self.name)
        at = {"mount_point": self.name}
        database = self.client.secrets.database
        place = {
            "plugin_name": "postgresql-database-plugin",
            "connection_url": "postgresql://{{username}}:{{password}}@" + os.environ["POSTGRES"] + "/postgres",
            **at,
        }
        allowed = ["app", "clerk"]
        database.configure("pg", allowed_roles=allowed, username="steward", password="steward-pw", **place)
        self.assertEqual(database.list_connections(**at)["data"]["keys"], ["pg"])
        details = database.read_connection("pg", **at)["data"]["connection_details"]
        self.assertEqual((details["username"], "password" in details), ("steward", False))
        database.reset_connection("pg", **at)
        statements = ["CREATE ROLE \"{{name}}\" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'"]
        database.create_role("app", "pg", statements, default_ttl="1h", max_ttl="2h", **at)
        self.assertEqual(database.read_role("app", **at)["data"]["creation_statements"], statements)
        self.assertEqual(database.list_roles(**at)["data"]["keys"], ["app"])
        given = database.generate_credentials("app", **at)
        self.assertEqual((given["lease_duration"], sorted(given["data"])), (3600, ["password", "username"]))
        self.assertEqual(self.client.sys.renew_lease(given["lease_id"], increment=60)["lease_duration"], 60)
        database.configure("own", **given["data"], **place)
        database.rotate_root_credentials("own", **at)
        # The former password is good for nothing.
        with self.assertRaises(exceptions.InvalidRequest):
            database.configure("again", **given["data"], **place)
        database.delete_connection("own", **at)
        self.client.sys.revoke_lease(given["lease_id"])
        database.create_static_role("clerk", "pg", "clerk", [], rotation_period="1h", **at)
        first = database.get_static_credentials("clerk", **at)["data"]
        database.rotate_static_role_credentials("clerk", **at)
        self.assertNotEqual(database.get_static_credentials("clerk", **at)["data"]["password"], first["password"])
        self.assertEqual(database.list_static_roles(**at)["data"]["keys"], ["clerk"])
        database.delete_static_role("clerk", **at)
        database.delete_role("app", **at)
        with self.assertRaises(exceptions.InvalidPath):
            database.read_role("app", **at)
        database.delete_connection("pg", **at)
        self.client.sys.disable_secrets_engine(self.name)

    def test_kv1(self):
        self.client.sys.enable_secrets_engine("kv", path=self.name, options={"version": "1"})
        kv = self.client.secrets.kv.v1
        kv.create_or_update_secret("a/b", secret={"k": "v", "ü": "ß"}, mount_point=self.name)
        self.assertEqual(kv.read_secret("a/b", mount_point=self.name)["data"], {"k": "v", "ü": "ß"})
        self.assertEqual(kv.list_secrets("", mount_point=self.name)["data"]["keys"], ["a/"])
        kv.delete_secret("a/b", mount_point=self.name)
        with self.assertRaises(exceptions.InvalidPath):
            kv.read_secret("a/b", mount_point=self.name)
        self.client.sys.disable_secrets_engine(self.name)

    def test_kv2(self):
        self.client.sys.enable_secrets_engine("kv", path=self.name, options={"version": "2"})
        kv = self.client.secrets.kv.v2
        for number in (1, 2, 3):
            written = kv.create_or_update_secret("app", secret={"n": number}, mount_point=self.name)
            self.assertEqual(written["data"]["version"], number)
        read = lambda **more: kv.read_secret_version("app", mount_point=self.name, **more)
        self.assertEqual(read(raise_on_deleted_version=True)["data"]["data"], {"n": 3})
        self.assertEqual(read(version=1, raise_on_deleted_version=True)["data"]["data"], {"n": 1})
        with self.assertRaises(exceptions.InvalidRequest):
            kv.create_or_update_secret("app", secret={"n": 9}, cas=1, mount_point=self.name)
        kv.patch("app", secret={"more": True}, mount_point=self.name)
        self.assertEqual(read(raise_on_deleted_version=True)["data"]["data"], {"n": 3, "more": True})
        kv.delete_latest_version_of_secret("app", mount_point=self.name)
        with self.assertRaises(exceptions.InvalidPath):
            read(raise_on_deleted_version=True)
        kv.undelete_secret_versions("app", versions=[4], mount_point=self.name)
        self.assertEqual(read(raise_on_deleted_version=True)["data"]["data"]["n"], 3)
        kv.destroy_secret_versions("app", versions=[1], mount_point=self.name)
        metadata = kv.read_secret_metadata("app", mount_point=self.name)["data"]
        self.assertTrue(metadata["versions"]["1"]["destroyed"])
        kv.update_metadata("app", max_versions=2, custom_metadata={"owner": "me"}, mount_point=self.name)
        self.assertEqual(kv.list_secrets("", mount_point=self.name)["data"]["keys"], ["app"])
        kv.delete_metadata_and_all_versions("app", mount_point=self.name)
        with self.assertRaises(exceptions.InvalidPath):
            kv.list_secrets("", mount_point=self.name)
        self.client.sys.disable_secrets_engine(self.name)

    def test_tokens(self):
        made = self.client.auth.token.create(policies=["default"], ttl="1h", meta={"a": "b"})["auth"]
        own = self.as_token(made["client_token"])
        self.assertEqual(own.auth.token.lookup_self()["data"]["meta"], {"a": "b"})
        self.assertEqual(own.auth.token.renew_self(increment="2h")["auth"]["lease_duration"], 7200)
        self.assertEqual(self.client.auth.token.lookup_accessor(made["accessor"])["data"]["policies"], ["default"])
        own.auth.token.revoke_self()
        self.assertFalse(own.is_authenticated())
        orphan = self.client.auth.token.create_orphan(policies=["default"], num_uses=1)["auth"]["client_token"]
        self.as_token(orphan).auth.token.lookup_self()
        with self.assertRaises(exceptions.Forbidden):
            self.as_token(orphan).auth.token.lookup_self()

    def test_policies(self):
        rule = 'path "cubbyhole/*" { capabilities = ["read"] }'
        self.client.sys.create_or_update_policy(self.name, policy=rule)
        self.assertEqual(self.client.sys.read_policy(self.name)["data"]["rules"], rule)
        self.assertIn(self.name, self.client.sys.list_policies()["data"]["policies"])
        made = self.client.auth.token.create(policies=[self.name], no_default_policy=True)["auth"]
        own = self.as_token(made["client_token"])
        with self.assertRaises(exceptions.Forbidden):
            own.write("cubbyhole/x", a="b")
        with self.assertRaises(exceptions.Forbidden):
            own.sys.list_policies()
        capabilities = self.client.sys.get_capabilities(["cubbyhole/x"], token=made["client_token"])
        self.assertEqual(capabilities["data"]["cubbyhole/x"], ["read"])
        self.client.sys.delete_policy(self.name)

    def test_password_policies(self):
        # hvac has no calls of its own for them
        path = "sys/policies/password/" + self.name
        rules = [{"charset": {"charset": "abc"}}, {"charset": {"charset": "0123456789", "min-chars": 2}}]
        policy = json.dumps({"length": 12, "rule": rules})
        self.client.write(path, policy=policy)
        self.assertEqual(self.client.read(path)["data"], {"policy": policy})
        password = self.client.read(path + "/generate")["data"]["password"]
        self.assertRegex(password, "^[abc0-9]{12}$")
        self.assertRegex(password, "[0-9].*[0-9]")
        self.assertIn(self.name, self.client.list("sys/policies/password")["data"]["keys"])
        with self.assertRaisesRegex(exceptions.InvalidRequest, "no charset specified"):
            self.client.write(path, policy="length = 12")
        self.client.delete(path)
        self.assertIsNone(self.client.read(path))

    def test_wrapping(self):
        wrapped = self.client.write("sys/wrapping/wrap", wrap_ttl="60s", secret="inside")
        token = wrapped["wrap_info"]["token"]
        self.assertEqual(self.client.sys.unwrap(token)["data"], {"secret": "inside"})
        with self.assertRaises(exceptions.InvalidRequest):
            self.client.sys.unwrap(token)
        listed = self.client.auth.token.create(policies=["default"], wrap_ttl="60s")
        inner = self.as_token(None).sys.unwrap(listed["wrap_info"]["token"])
        self.assertTrue(self.as_token(inner["auth"]["client_token"]).is_authenticated())

    def test_userpass(self):
        self.client.sys.enable_auth_method("userpass", path=self.name)
        userpass = self.client.auth.userpass
        userpass.create_or_update_user("ann", password="wonderland", policies="default", mount_point=self.name)
        own = hvac.Client(url=ADDRESS)
        login = own.auth.userpass.login("ann", "wonderland", mount_point=self.name)
        self.assertEqual(login["auth"]["metadata"], {"username": "ann"})
        self.assertTrue(own.is_authenticated())
        with self.assertRaises(exceptions.InvalidRequest):
            hvac.Client(url=ADDRESS).auth.userpass.login("ann", "wrong", mount_point=self.name)
        self.client.sys.disable_auth_method(self.name)

    def test_kubernetes(self):
        self.client.sys.enable_auth_method("kubernetes", path=self.name)
        at = {"mount_point": self.name}
        kubernetes = self.client.auth.kubernetes
        with self.assertRaises(exceptions.InvalidPath):
            kubernetes.read_config(**at)
        # A placeholder, as in the tests of hvac itself: it is taken, with a warning.
        authority = "-----BEGIN CERTIFICATE-----\\n.....\\n-----END CERTIFICATE-----"
        host = "https://192.0.2.1:8443"
        kubernetes.configure(kubernetes_host=host, kubernetes_ca_cert=authority, issuer="bob", **at)
        config = kubernetes.read_config(**at)
        self.assertEqual((config["kubernetes_host"], config["kubernetes_ca_cert"]), (host, authority))
        kubernetes.create_role("app", ["app"], ["shop"], policies=["default"], **at)
        self.assertEqual(kubernetes.read_role("app", **at)["bound_service_account_names"], ["app"])
        self.assertEqual(kubernetes.list_roles(**at)["keys"], ["app"])
        with self.assertRaises(exceptions.Forbidden):
            kubernetes.login("app", "words", **at)
        kubernetes.delete_role("app", **at)
        with self.assertRaises(exceptions.InvalidPath):
            kubernetes.list_roles(**at)

    def test_jwt_and_oidc(self):
        # The server itself is the issuer, as in the tests of hvac.
        identity = self.client.secrets.identity
        identity.configure_tokens_backend(issuer=ADDRESS)
        identity.create_named_key(self.name, allowed_client_ids=["*"])
        identity.create_or_update_role(self.name, key=self.name, client_id=self.name)
        self.client.sys.create_or_update_policy(self.name, 'path "identity/oidc/token/*" { capabilities = ["read"] }')
        self.client.sys.enable_auth_method("userpass", path=self.name + "-people")
        people = {"mount_point": self.name + "-people"}
        self.client.auth.userpass.create_or_update_user("ann", password="pw", policies=self.name, **people)
        own = hvac.Client(url=ADDRESS)
        entity = own.auth.userpass.login("ann", "pw", **people)["auth"]["entity_id"]
        token = own.secrets.identity.generate_signed_id_token(self.name)["data"]["token"]

        self.client.sys.enable_auth_method("jwt", path=self.name)
        at = {"path": self.name}
        jwt, oidc = self.client.auth.jwt, self.client.auth.oidc
        jwt.configure(oidc_discovery_url=ADDRESS + "/v1/identity/oidc", **at)
        back = "http://localhost:8250/oidc/callback"
        for role, audience in (("app", self.name), ("other", "somebody-else")):
            jwt.create_role(role, "sub", [back], bound_audiences=[audience], token_policies=["app"], **at)
        self.assertEqual(jwt.list_roles(**at)["data"]["keys"], ["app", "other"])
        login = own.auth.jwt.jwt_login("app", token, **at)["auth"]
        self.assertEqual((login["policies"], login["metadata"]), (["app", "default"], {"role": "app"}))
        self.assertEqual(own.auth.token.lookup_self()["data"]["display_name"], f"{self.name}-{entity}")
        with self.assertRaisesRegex(exceptions.InvalidRequest, "audience"):
            own.auth.jwt.jwt_login("other", token, **at)

        issuer = self.client.read("identity/oidc/provider/default/.well-known/openid-configuration")["issuer"]
        oidc.configure(oidc_discovery_url=issuer, oidc_client_id="app", oidc_client_secret="s", **at)
        oidc.create_role("people", "sub", [back], **at)
        url = oidc.oidc_authorization_url_request("people", back, **at)["data"]["auth_url"]
        self.assertIn("code_challenge_method=S256", url)
        with self.assertRaisesRegex(exceptions.InvalidRequest, "Expired or missing OAuth state"):
            oidc.oidc_callback("state", "nonce", "code", **at)
        for path in (self.name, self.name + "-people"):
            self.client.sys.disable_auth_method(path)

    def test_settings_of_logins_by_services(self):
        for kind in ("aws", "github", "okta"):
            self.client.sys.enable_auth_method(kind, path=f"{self.name}-{kind}")
        aws, at = self.client.auth.aws, {"mount_point": self.name + "-aws"}
        aws.configure(iam_server_id_header_value="coffer.example", **at)
        self.assertEqual(aws.read_config(**at)["iam_server_id_header_value"], "coffer.example")
        arn = "arn:aws:iam::123456789012:role/app"
        aws.create_role("app", auth_type="iam", bound_iam_principal_arn=[arn], resolve_aws_unique_ids=False, **at)
        self.assertEqual(aws.read_role("app", **at)["bound_iam_principal_arn"], [arn])
        with self.assertRaisesRegex(exceptions.InvalidRequest, 'expected "coffer.example" but got "other"'):
            aws.iam_login("key", "secret", header_value="other", role="app", **at)
        github, at = self.client.auth.github, {"mount_point": self.name + "-github"}
        github.map_team("core", policies=["dev", "ops"], **at)
        self.assertEqual(github.read_team_mapping("core", **at)["data"]["value"], "dev,ops")
        okta, at = self.client.auth.okta, {"mount_point": self.name + "-okta"}
        okta.configure("acme", api_token="token", **at)
        okta.register_user("ann", groups=["dev"], policies=["own"], **at)
        self.assertEqual(okta.read_user("ann", **at)["data"], {"groups": ["dev"], "policies": ["own"]})
        for kind in ("aws", "github", "okta"):
            self.client.sys.disable_auth_method(f"{self.name}-{kind}")

    def test_cert(self):
        self.client.sys.enable_auth_method("cert", path=self.name)
        at = {"mount_point": self.name}
        cert = self.client.auth.cert
        cert.configure_tls_certificate(**at)
        cert.create_ca_certificate_role("staff", certificate=AUTHORITY, **at)
        self.assertEqual(cert.read_ca_certificate_role("staff", **at)["data"]["display_name"], "staff")
        self.assertEqual(cert.list_certificate_roles(**at)["data"]["keys"], ["staff"])
        self.assertEqual(cert.delete_certificate_role("staff", **at).status_code, 204)

    def test_approle(self):
        self.client.sys.enable_auth_method("approle", path=self.name)
        approle = self.client.auth.approle
        approle.create_or_update_approle("app", token_policies=["default"], token_ttl="10m", mount_point=self.name)
        role_id = approle.read_role_id("app", mount_point=self.name)["data"]["role_id"]
        secret_id = approle.generate_secret_id("app", mount_point=self.name)["data"]["secret_id"]
        own = hvac.Client(url=ADDRESS)
        login = own.auth.approle.login(role_id, secret_id, mount_point=self.name)
        self.assertEqual(login["auth"]["lease_duration"], 600)
        self.assertTrue(own.is_authenticated())
        self.client.sys.disable_auth_method(self.name)

    def test_ldap(self):
        self.client.sys.enable_auth_method("ldap", path=self.name)
        ldap = self.client.auth.ldap
        ldap.configure(
            url="ldap://" + os.environ["LDAP"],
            userdn="ou=people,dc=example,dc=com",
            userattr="uid",
            groupdn="ou=groups,dc=example,dc=com",
            groupfilter="(&(objectClass=groupOfNames)(member={{.UserDN}}))",
            binddn="cn=admin,dc=example,dc=com",
            bindpass="admin-pw",
            token_policies=["base"],
            mount_point=self.name,
        )
        self.assertEqual(ldap.read_configuration(mount_point=self.name)["data"]["userattr"], "uid")
        ldap.create_or_update_group("engineers", policies=["eng"], mount_point=self.name)
        ldap.create_or_update_user("ann", policies=["own"], groups=["writers"], mount_point=self.name)
        self.assertEqual(ldap.list_groups(mount_point=self.name)["data"]["keys"], ["engineers"])
        self.assertEqual(ldap.read_user("ann", mount_point=self.name)["data"], {"groups": "writers", "policies": ["own"]})
        own = hvac.Client(url=ADDRESS)
        login = own.auth.ldap.login("ann", "ann-pw", mount_point=self.name)
        self.assertEqual(login["auth"]["policies"], ["base", "default", "eng", "own"])
        self.assertTrue(own.is_authenticated())
        own.auth.token.renew_self()
        with self.assertRaises(exceptions.InvalidRequest):
            own.auth.ldap.login("ann", "wrong", mount_point=self.name)
        ldap.delete_user("ann", mount_point=self.name)
        ldap.delete_group("engineers", mount_point=self.name)
        self.client.sys.disable_auth_method(self.name)

    def test_radius(self):
        self.client.sys.enable_auth_method("radius", path=self.name)
        radius = self.client.auth.radius
        host, port = os.environ["RADIUS"].split(":")
        radius.configure(host, "s3cret", port=int(port), mount_point=self.name)
        self.assertEqual(radius.read_configuration(mount_point=self.name)["data"]["host"], host)
        radius.register_user("ann", policies=["own"], mount_point=self.name)
        self.assertEqual(radius.list_users(mount_point=self.name)["data"]["keys"], ["ann"])
        self.assertEqual(radius.read_user("ann", mount_point=self.name)["data"], {"policies": ["own"]})
        login = hvac.Client(url=ADDRESS).auth.radius.login("ann", "ann-pw", mount_point=self.name)
        self.assertEqual(login["auth"]["policies"], ["default", "own"])
        radius.delete_user("ann", mount_point=self.name)
        self.client.sys.disable_auth_method(self.name)

    def test_identity(self):
        identity = self.client.secrets.identity
        self.client.sys.enable_auth_method("userpass", path=self.name)
        accessor = self.client.sys.list_auth_methods()["data"][self.name + "/"]["accessor"]
        self.client.auth.userpass.create_or_update_user("ann", password="pw-ann", mount_point=self.name)
        ann = identity.create_or_update_entity_by_name(self.name + "-ann", metadata={"team": "blue"})["data"]["id"]
        alias = identity.create_or_update_entity_alias("ann", canonical_id=ann, mount_accessor=accessor)["data"]["id"]
        group = identity.create_or_update_group(self.name, policies="by-group", member_entity_ids=ann)["data"]["id"]
        own = hvac.Client(url=ADDRESS)
        login = own.auth.userpass.login("ann", "pw-ann", mount_point=self.name)["auth"]
        self.assertEqual((login["entity_id"], login["identity_policies"]), (ann, ["by-group"]))
        self.assertEqual(identity.read_group_by_name(self.name)["data"]["member_entity_ids"], [ann])
        self.assertEqual(identity.lookup_entity(alias_id=alias)["data"]["group_ids"], [group])
        self.assertIn(self.name, identity.list_groups_by_name()["data"]["keys"])
        identity.create_or_update_group_by_name(self.name, policies="other", member_entity_ids=ann)
        self.assertEqual(own.auth.token.lookup_self()["data"]["identity_policies"], ["other"])
        bob = identity.create_or_update_entity(self.name + "-bob")["data"]["id"]
        identity.merge_entities(from_entity_ids=[ann], to_entity_id=bob)
        self.assertEqual(identity.read_entity(bob)["data"]["merged_entity_ids"], [ann])
        with self.assertRaises(exceptions.InvalidPath):
            identity.read_entity(ann)
        outside = identity.create_or_update_group(self.name + "-outside", group_type="external")["data"]["id"]
        made = identity.create_or_update_group_alias("devs", mount_accessor=accessor, canonical_id=outside)
        self.assertEqual(identity.lookup_group(alias_id=made["data"]["id"])["data"]["id"], outside)
        identity.delete_group(outside)
        identity.delete_group_by_name(self.name)
        identity.delete_entity(bob)
        self.assertFalse(own.is_authenticated())
        self.client.sys.disable_auth_method(self.name)

    def test_mounts_leases_and_audit(self):
        self.client.sys.enable_secrets_engine("kv", path=self.name, description="first")
        self.client.sys.tune_mount_configuration(self.name, default_lease_ttl="1h", description="second")
        self.assertEqual(self.client.sys.read_mount_configuration(self.name)["data"]["default_lease_ttl"], 3600)
        self.client.sys.move_backend(self.name, self.name + "-moved")
        for _ in range(50):
            if self.name + "-moved/" in self.client.sys.list_mounted_secrets_engines()["data"]:
                break
            time.sleep(0.1)
        self.client.sys.disable_secrets_engine(self.name + "-moved")
        self.assertEqual(self.client.sys.list_enabled_audit_devices()["data"], {})

    def test_raft_snapshots(self):
        self.client.sys.enable_secrets_engine("kv", path=self.name, options={"version": "1"})
        kv = self.client.secrets.kv.v1
        kv.create_or_update_secret("a", secret={"k": "saved"}, mount_point=self.name)
        archive = self.client.sys.take_raft_snapshot().content
        kv.create_or_update_secret("a", secret={"k": "later"}, mount_point=self.name)
        self.assertEqual(self.client.sys.restore_raft_snapshot(archive).status_code, 204)
        self.assertEqual(kv.read_secret("a", mount_point=self.name)["data"], {"k": "saved"})
        self.assertEqual(self.client.sys.force_restore_raft_snapshot(archive).status_code, 204)
        with self.assertRaises(exceptions.InvalidRequest):
            self.client.sys.restore_raft_snapshot(archive[:-100])
        self.client.sys.disable_secrets_engine(self.name)

    def test_errors(self):
        with self.assertRaises(exceptions.InvalidRequest):
            self.client.sys.enable_secrets_engine("no-such-type", path=self.name)
        with self.assertRaises(exceptions.Forbidden):
            self.as_token("hvs.nonsense").auth.token.lookup_self()
        self.assertIsNone(self.client.read("cubbyhole/nothing-here"))


if __name__ == "__main__":
    unittest.main()
