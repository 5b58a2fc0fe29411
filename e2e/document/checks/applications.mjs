/** The two applications: run as they are until they print that they work. */
import { spawn } from 'node:child_process';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { until } from '../services.mjs';
import { hold, notRefused, writeConfig } from './common.mjs';

/** What the applications take for granted and no section makes: a policy, and roles named myapp-readonly and s3-readonly. */
async function prepareApplications(t) {
  // without a login neither gets anywhere: nothing is fetched or built for them then
  await notRefused(
    t.api('POST', 'auth/kubernetes/login', { body: { role: 'myapp', jwt: t.services.serviceAccountToken } }),
  );
  await t.services.need('postgres');
  await writeConfig(t);
  const paths = ['secret/data/myapp/config', 'database/creds/myapp-readonly', 'aws/creds/s3-readonly'];
  await notRefused(
    t.api('PUT', 'sys/policies/acl/myapp-policy', {
      body: { policy: paths.map((path) => `path "${path}" { capabilities = ["read", "update"] }`).join('\n') },
    }),
  );
  t.services.sql("DROP ROLE IF EXISTS steward; CREATE ROLE steward WITH SUPERUSER LOGIN PASSWORD 'steward'");
  const connection = {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://{{username}}:{{password}}@postgres:5432/myapp?sslmode=disable',
    username: 'steward',
    password: 'steward',
    allowed_roles: 'myapp-readonly',
  };
  const statement = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO "{{name}}";`;
  // where a server has no such engine the application says so itself
  await t.api('POST', 'database/config/applications', { body: connection });
  await t.api('POST', 'database/roles/myapp-readonly', {
    body: { db_name: 'applications', creation_statements: statement, default_ttl: '8s', max_ttl: '1h' },
  });
  await t.api('POST', 'aws/roles/s3-readonly', {
    body: { credential_type: 'iam_user', policy_arns: 'arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess' },
  });
}

/** Starts a program; its log tells how far it comes. It ends with the sandbox if it does not end by itself. */
function start(t, name, command, args) {
  const log = openSync(t.at(`${name}.log`), 'w');
  const env = {
    ...t.env,
    VAULT_ADDR: t.server.address,
    VAULT_TOKEN: '',
    VAULT_ROLE: 'myapp',
    DB_HOST: 'postgres',
    DB_NAME: 'myapp',
  };
  const child = spawn(command, args, { cwd: t.at('.'), env, stdio: ['ignore', log, log] });
  child.on('exit', (code) => (t.kept[`${name} ended`] = code ?? 'a signal'));
}

/** A line in the program's log; what it printed last where it ended without that line. */
const prints = (name, part, line) => ({
  part,
  expect: `prints '${line}'`,
  check: async (t) => {
    const text = () => readFileSync(t.at(`${name}.log`), 'utf8');
    await until(
      'the line or the end of the program',
      () => text().includes(line) || t.kept[`${name} ended`] !== undefined,
    );
    hold(text().includes(line), `it ended: ${text().trim().split('\n').at(-1)}`);
  },
});

const python = 'app.py';
export const startPython = async (t) => {
  await prepareApplications(t);
  await t.services.need('aws');
  writeFileSync(t.at(python), t.item.text);
  start(t, python, await t.fetched('python'), [python]);
};
export const pythonParts = [
  prints(python, 'login', 'Successfully authenticated with Vault'),
  prints(python, 'database', 'Database credentials refreshed'),
  prints(python, 'the whole', 'Application started with secure credentials'),
];

const go = 'main.go';
export const startGo = async (t) => {
  await prepareApplications(t);
  const [from, to] = ['    "encoding/json"', '    _ "encoding/json"'];
  t.replaced(from, to, 'Go refuses an import that is not used');
  start(t, go, await t.fetched('go', t.item.text.replace(from, to)), []);
};
export const goParts = [
  prints(go, 'login', 'Successfully authenticated with Vault'),
  prints(go, 'configuration', 'Loaded configuration'),
  prints(go, 'database', 'Application running with secure credentials'),
  prints(go, 'renewal', 'Successfully renewed lease'),
];
