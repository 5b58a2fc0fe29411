/** The storage backends of a Vault. Each function prepares one, and returns its stanza; none for the default, Raft. */
import { CONSUL_TOKEN } from './services.mjs';

export const STORAGES = {
  raft: () => undefined,
  consul: ({ consul }) =>
    `storage "consul" {\n address = "${new URL(consul.url).host}"\n token = "${CONSUL_TOKEN}"\n path = "vault/"\n}`,
  postgresql: ({ postgresql }) => {
    postgresql.run(`
      CREATE TABLE vault_kv_store (parent_path TEXT COLLATE "C", path TEXT COLLATE "C", key TEXT COLLATE "C", value BYTEA, PRIMARY KEY (path, key));
      CREATE TABLE vault_ha_locks (ha_key TEXT PRIMARY KEY, ha_identity TEXT, ha_value TEXT, valid_until TIMESTAMPTZ)`);
    return `storage "postgresql" {\n connection_url = "${postgresql.url}?sslmode=disable"\n ha_enabled = "true"\n}`;
  },
};
