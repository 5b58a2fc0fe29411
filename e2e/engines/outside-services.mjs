/**
 * Services outside of the store, in which engines make users: what `killed-makers.test.mjs` needs to know of each.
 *
 * Each gives: `type` and `writes` for the mount that reaches it at a port (paths below the mount, and bodies); `port`, its own; `role`
 * writes a role of a name, which is slow where the service can wait; `users` names those of a role that the service knows; `nameIn` finds
 * the user in an answer; `fail` and `comeBack`: it dies or hangs, and knows afterwards what it had confirmed; `stop`.
 */
import { spawnSync } from 'node:child_process';
import { Client } from 'ldapts';
import pg from 'pg';
import { createPool } from 'mysql2/promise';
import {
  INFLUXDB_ADMIN,
  RABBITMQ_ADMIN,
  REDIS_ADMIN,
  SLAPD_ADMIN,
  consulProgram,
  runInfluxdb,
  runMariadb,
  runMoto,
  runPostgresqlWithPasswords,
  runConsul,
  runRabbitmq,
  runRedis,
  runSlapd,
} from '../../libs/testing/dist/databases/index.js';
import { FakeCluster, STEWARD } from '../../libs/plugins/secrets/kubernetes/src/cluster.fixture.ts';

const byUsername = ({ data }) => data.username;
const SLOW_SECONDS = 0.4;

/** The output of a tool that asks a service. */
function output(command, args) {
  const { status, stdout, stderr } = spawnSync(command, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${command}: ${stderr}`);
  return stdout;
}

/** A process that dies, and starts over its data. */
const dying = (program, signal = 'SIGKILL') => ({ fail: () => program.end(signal), comeBack: () => program.start() });
/** One that keeps what it knows in memory, or writes it down later, stands still. */
const hanging = (program) => ({ fail: () => program.signal('SIGSTOP'), comeBack: () => program.signal('SIGCONT') });

export const SERVICES = {
  async postgresql() {
    const { port, run, program } = await runPostgresqlWithPasswords();
    run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'");
    const administrator = new pg.Pool({ host: '127.0.0.1', port, user: 'coffer', database: 'postgres', max: 1 });
    administrator.on('error', () => undefined);
    const create = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
    return {
      type: 'database',
      writes: (at) => ({
        'config/db': {
          plugin_name: 'postgresql-database-plugin',
          connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${at}/postgres?sslmode=disable`,
          username: 'steward',
          password: 'steward-pw',
          allowed_roles: '*',
          max_open_connections: 8,
        },
      }),
      role: (name, isSlow) => ({
        [`roles/${name}`]: {
          db_name: 'db',
          creation_statements: isSlow ? `${create}; SELECT pg_sleep(${SLOW_SECONDS})` : create,
        },
      }),
      users: async (role) => {
        const text = 'SELECT rolname FROM pg_roles WHERE rolname LIKE $1';
        return (await administrator.query(text, [`v-%-${role}-%`])).rows.map(({ rolname }) => rolname);
      },
      nameIn: byUsername,
      port,
      run,
      // Its sessions die with it.
      ...dying(program, 'SIGQUIT'),
      stop: async () => {
        await administrator.end();
        await program.remove();
      },
    };
  },

  async mysql() {
    const { port, run, program } = await runMariadb();
    run(
      "CREATE USER steward@'%' IDENTIFIED BY 'steward-pw'; GRANT ALL PRIVILEGES ON *.* TO steward@'%' WITH GRANT OPTION",
    );
    const administrator = createPool({
      ...{ host: '127.0.0.1', port, connectionLimit: 1 },
      ...{ user: 'steward', password: 'steward-pw' },
    });
    const create = "CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'";
    return {
      type: 'database',
      writes: (at) => ({
        'config/db': {
          plugin_name: 'mysql-database-plugin',
          connection_url: `{{username}}:{{password}}@tcp(127.0.0.1:${at})/`,
          username: 'steward',
          password: 'steward-pw',
          allowed_roles: '*',
        },
      }),
      role: (name, isSlow) => ({
        [`roles/${name}`]: {
          db_name: 'db',
          creation_statements: isSlow ? `SELECT SLEEP(${SLOW_SECONDS}); ${create}` : create,
        },
      }),
      users: async (role) => {
        const [rows] = await administrator.query('SELECT User FROM mysql.user WHERE User LIKE ?', [`v-%-${role}-%`]);
        return rows.map(({ User: name }) => name);
      },
      nameIn: byUsername,
      port,
      ...dying(program),
      stop: async () => {
        await administrator.end();
        await program.remove();
      },
    };
  },

  async redis() {
    const { port, program } = await runRedis();
    const { username, password } = REDIS_ADMIN;
    const login = ['-p', String(port), '--no-auth-warning', '--user', username, '--pass', password];
    return {
      type: 'database',
      writes: (at) => ({
        'config/db': {
          plugin_name: 'redis-database-plugin',
          host: '127.0.0.1',
          port: at,
          username,
          password,
          allowed_roles: '*',
        },
      }),
      role: (name) => ({ [`roles/${name}`]: { db_name: 'db' } }),
      users: (role) =>
        output('redis-cli', [...login, 'ACL', 'USERS'])
          .split('\n')
          .filter((name) => name.includes(`_${role.toUpperCase()}_`)),
      nameIn: byUsername,
      port,
      ...dying(program),
      stop: () => program.remove(),
    };
  },

  async influxdb() {
    const { port, program, ask } = await runInfluxdb();
    const place = { plugin_name: 'influxdb-database-plugin', host: '127.0.0.1' };
    return {
      type: 'database',
      writes: (at) => ({ 'config/db': { ...place, port: at, ...INFLUXDB_ADMIN, allowed_roles: '*' } }),
      role: (name) => ({ [`roles/${name}`]: { db_name: 'db' } }),
      users: (role) =>
        JSON.parse(ask('SHOW USERS'))
          .results[0].series[0].values.map(([name]) => name)
          .filter((name) => name.includes(`_${role}_`)),
      nameIn: byUsername,
      port,
      ...dying(program),
      stop: () => program.remove(),
    };
  },

  async rabbitmq() {
    const { url, program } = await runRabbitmq();
    const { username, password } = RABBITMQ_ADMIN;
    const authorization = `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
    return {
      type: 'rabbitmq',
      writes: (at) => ({
        'config/connection': {
          connection_uri: `http://127.0.0.1:${at}`,
          username,
          password,
          username_template: 'v-{{.RoleName}}-{{random 20}}',
        },
      }),
      role: (name) => ({
        [`roles/${name}`]: { vhosts: JSON.stringify({ '/': { configure: '.*', write: '.*', read: '.*' } }) },
      }),
      users: async (role) => {
        const answer = await fetch(`${url}/api/users`, { headers: { authorization } });
        return (await answer.json()).map(({ name }) => name).filter((name) => name.startsWith(`v-${role}-`));
      },
      nameIn: byUsername,
      port: Number(new URL(url).port),
      ...hanging(program),
      stop: () => program.remove(),
    };
  },

  async aws() {
    const { url, program } = await runMoto();
    // Moto looks whether a request is signed, not by whom.
    const authorization =
      'AWS4-HMAC-SHA256 Credential=an-id/20260101/us-east-1/iam/aws4_request, SignedHeaders=host, Signature=none';
    const ask = async (fields) => {
      const body = new URLSearchParams({ Version: '2010-05-08', ...fields });
      return (await fetch(url, { method: 'POST', headers: { authorization }, body })).text();
    };
    const textsIn = (text, name) =>
      [...text.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, 'g'))].map(([, found]) => found);
    const users = async () => textsIn(await ask({ Action: 'ListUsers', MaxItems: '1000' }), 'UserName');
    const keysOf = new Map();
    // Moto loads AWS's policies at its first request. That takes seconds, which are not those of the first blow.
    await users();
    return {
      type: 'aws',
      writes: (at) => ({
        'config/root': {
          access_key: 'AKIAIOSFODNN7EXAMPLE',
          secret_key: 'secret',
          region: 'us-east-1',
          iam_endpoint: `http://127.0.0.1:${at}`,
          sts_endpoint: `http://127.0.0.1:${at}`,
        },
      }),
      role: (name) => ({
        [`roles/${name}`]: {
          credential_type: 'iam_user',
          policy_arns: 'arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess',
        },
      }),
      users: async (role) => {
        const found = (await users()).filter((name) => name.includes(`-${role}-`));
        for (const name of found)
          for (const key of textsIn(await ask({ Action: 'ListAccessKeys', UserName: name }), 'AccessKeyId'))
            keysOf.set(key, name);
        return found;
      },
      nameIn: ({ data }) => keysOf.get(data.access_key),
      port: Number(new URL(url).port),
      ...hanging(program),
      stop: () => program.remove(),
    };
  },

  async ldap() {
    const base = 'dc=example,dc=com';
    const { port, program } = await runSlapd({
      ldif: `dn: ${base}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
    });
    const { dn, password } = SLAPD_ADMIN;
    const entry = `dn: cn={{.Username}},${base}\n`;
    return {
      type: 'ldap',
      writes: (at) => ({ config: { url: `ldap://127.0.0.1:${at}`, binddn: dn, bindpass: password, userdn: base } }),
      role: (name) => ({
        [`role/${name}`]: {
          creation_ldif: `${entry}objectClass: person\ncn: {{.Username}}\nsn: temp\nuserPassword: {{.Password}}\n`,
          deletion_ldif: `${entry}changetype: delete\n`,
        },
      }),
      users: async (role) => {
        const client = new Client({ url: `ldap://127.0.0.1:${port}` });
        try {
          await client.bind(dn, password);
          const { searchEntries } = await client.search(base, { filter: `(cn=v_*_${role}_*)`, attributes: ['cn'] });
          return searchEntries.map(({ cn }) => cn);
        } finally {
          await client.unbind();
        }
      },
      nameIn: byUsername,
      port,
      ...dying(program),
      stop: () => program.remove(),
    };
  },

  async kubernetes() {
    const cluster = new FakeCluster();
    const url = await cluster.listen();
    return {
      type: 'kubernetes',
      writes: (at) => ({
        config: {
          kubernetes_host: `http://127.0.0.1:${at}`,
          service_account_jwt: STEWARD,
          disable_local_ca_jwt: true,
        },
      }),
      role: (name) => ({
        [`roles/${name}`]: {
          allowed_kubernetes_namespaces: 'apps',
          generated_role_rules: '{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}',
          token_default_ttl: '1h',
        },
      }),
      creds: { method: 'POST', body: { kubernetes_namespace: 'apps' } },
      users: (role) =>
        [...cluster.objects.keys()]
          .filter((path) => path.includes('/serviceaccounts/') && path.includes(`-${role}-`))
          .map((path) => path.slice(path.lastIndexOf('/') + 1)),
      nameIn: ({ data }) => data.service_account_name,
      port: Number(new URL(url).port),
      fail: () => void (cluster.broken = ['']),
      comeBack: () => void (cluster.broken = []),
      stop: () => cluster.close(),
    };
  },

  async consul() {
    const { url, program } = await runConsul({ settings: { acl: { enabled: true, default_policy: 'deny' } } });
    const ask = async (method, path, token = '') =>
      (await fetch(`${url}/v1/acl/${path}`, { method, headers: { 'x-consul-token': token } })).json();
    const { SecretID: token } = await ask('PUT', 'bootstrap');
    return {
      type: 'consul',
      writes: (at) => ({ 'config/access': { address: `127.0.0.1:${at}`, token } }),
      role: (name) => ({ [`roles/${name}`]: { service_identities: 'web' } }),
      users: async (role) =>
        (await ask('GET', 'tokens', token))
          .filter(({ Description }) => Description.includes(` ${role} `))
          .map(({ AccessorID }) => AccessorID),
      nameIn: ({ data }) => data.accessor,
      port: Number(new URL(url).port),
      ...dying(program),
      stop: () => program.remove(),
    };
  },
};

// Debian has none.
if (!consulProgram()) delete SERVICES.consul;
