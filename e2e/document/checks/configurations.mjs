/** The server's configurations: a server is started with each, and must do what its settings say. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:tls';
import { AWS, until } from '../services.mjs';
import { hold, notRefused } from './common.mjs';
import { containersPart } from './containers.mjs';

/** Stops the last server first: it would write into the new directory, and the next would find itself initialized. */
async function freshFolders(t) {
  await t.server?.stop();
  rmSync('/vault/data', { recursive: true, force: true });
  for (const folder of ['/vault/data', '/vault/config', '/vault/certs', '/vault/tls', '/vault/license'])
    mkdirSync(folder, { recursive: true });
}

function certificates(t, files) {
  for (const [name, made] of Object.entries(files)) writeFileSync(name, readFileSync(t.services.at(made)));
}

/** Each part stands on the ones before it: once one has failed, the rest say so instead of waiting. */
const chain = (key, parts) =>
  parts.map((part) => ({
    ...part,
    check:
      part.check &&
      (async (t) => {
        hold(!t.kept[key], `after a failure: ${t.kept[key]}`);
        try {
          await part.check(t);
        } catch (error) {
          t.kept[key] = part.part;
          throw error;
        }
      }),
  }));

export const composeParts = [
  containersPart,
  ...chain('compose', [
    {
      part: 'VAULT_LOCAL_CONFIG',
      expect: 'a server starts with it, with raft as its storage',
      check: async (t) => {
        await freshFolders(t);
        const { services } = t.yaml(t.item.text)[0];
        t.kept.compose = undefined;
        t.kept.init = services['vault-init'];
        t.server = await t.start({
          name: 'compose',
          file: services.vault.command.split('-config=')[1],
          config: services.vault.environment.VAULT_LOCAL_CONFIG,
          address: 'http://vault:8200',
        });
        hold(
          existsSync('/vault/data') && spawnSync('ls', ['-A', '/vault/data']).stdout.length > 0,
          'nothing was written to /vault/data',
        );
      },
    },
    {
      part: 'vault-init',
      expect: 'initialises the server and keeps five keys, of which three open it',
      check: async (t) => {
        const { entrypoint, environment } = t.kept.init;
        spawnSync('bash', ['--norc', '-c', entrypoint], {
          env: { ...t.env, VAULT_TOKEN: '', ...environment },
          timeout: 60000,
        });
        const text = existsSync('/vault/data/init-keys.txt') ? readFileSync('/vault/data/init-keys.txt', 'utf8') : '';
        t.server.keys = [...text.matchAll(/Unseal Key \d+: (\S+)/g)].map(([, key]) => key);
        t.server.token = text.match(/Initial Root Token: (\S+)/)?.[1];
        hold(t.server.keys.length === 5 && t.server.token, `init-keys.txt has ${t.server.keys.length} keys`);
        await t.server.unseal();
        await notRefused(t.api('GET', 'sys/mounts'));
      },
    },
  ]),
];

export const vaultHclParts = chain('vault.hcl', [
  {
    part: 'start',
    expect: 'a server starts with it, speaks TLS with its certificate, is initialised and opened',
    check: async (t) => {
      await freshFolders(t);
      certificates(t, { '/vault/certs/vault.crt': 'host.pem', '/vault/certs/vault.key': 'host.key' });
      t.server = await t.start({
        name: 'vault',
        file: '/vault/config/vault.hcl',
        config: t.item.text,
        address: 'https://vault-1:8200',
        ca: t.services.ca,
      });
      await t.server.initialise();
      await t.server.unseal();
    },
  },
  {
    part: 'telemetry',
    expect: 'there are metrics for Prometheus, without the name of the machine',
    check: async (t) => {
      const { status, text } = await t.api('GET', 'sys/metrics?format=prometheus');
      hold(
        status === 200 && /^vault_core_unsealed(\{[^}]*\})? 1$/m.test(text),
        `answers ${status}: ${text.slice(0, 100)}`,
      );
    },
  },
]);

/** A request for the versions of TLS and ciphers that a listener accepts. */
const handshake = (options) =>
  new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port: 8200, rejectUnauthorized: false, ...options }, () => {
      resolve(`${socket.getProtocol()} ${socket.getCipher().standardName}`);
      socket.destroy();
    });
    socket.on('error', (error) => resolve(error.code ?? error.message));
  });

const stanza = (name) => new RegExp(`^${name} \\{[^]*?^\\}\\n`, 'm');

const ADDRESS = 'https://vault-1.vault.svc.cluster.local:8200';

const withRaft = (text) =>
  text
    .replace(stanza('storage "consul"'), 'storage "raft" {\n  path = "/vault/data"\n  node_id = "vault-1"\n}\n')
    .replace(stanza('ha_storage "consul"'), '');

const withoutSeal = (config) => config.replace(stanza('seal "awskms"'), '').replace(stanza('entropy "seal"'), '');

/** Starts a server with the production configuration, with Raft in the place of Consul; `change` may take more away. */
async function startProduction(t, name, change, text = withRaft(t.item.text)) {
  await freshFolders(t);
  certificates(t, {
    '/vault/tls/vault.pem': 'host.pem',
    '/vault/tls/vault-key.pem': 'host.key',
    '/vault/tls/ca.pem': 'ca.pem',
  });
  writeFileSync('/vault/license/vault.hclic', 'none\n');
  t.server = await t.start({
    name,
    file: '/vault/config/vault-production.hcl',
    config: change(text),
    env: { ...t.env, AWS_KMS_ENDPOINT: AWS },
    address: ADDRESS,
    ca: t.services.ca,
  });
}

export const productionParts = [
  {
    part: 'storage consul',
    expect: 'a server keeps its data in Consul below vault/, is elected there, and is found by its DNS',
    check: async (t) => {
      await t.services.need('consulWithToken');
      await freshFolders(t);
      certificates(t, {
        '/vault/tls/consul-ca.pem': 'ca.pem',
        '/vault/tls/consul-client.pem': 'host.pem',
        '/vault/tls/consul-client-key.pem': 'host.key',
      });
      await startProduction(t, 'production-consul', withoutSeal, t.item.text);
      await t.server.initialise();
      await t.server.unseal();
      const consul = (...args) => {
        const own = ['-http-addr=https://consul.service.consul:8500', '-token=vault-consul-token'];
        const tls = [`-ca-file=${t.services.at('ca.pem')}`, `-client-cert=${t.services.at('host.pem')}`];
        const key = `-client-key=${t.services.at('host.key')}`;
        return spawnSync('consul', [...args.slice(0, 2), ...own, ...tls, key, ...args.slice(2)], { encoding: 'utf8' });
      };
      const keys = consul('kv', 'get', '-keys', '-separator=', 'vault/').stdout.split('\n');
      for (const key of ['vault/data/core/', 'vault/lock='])
        hold(
          keys.some((found) => found.startsWith(key)),
          `Consul has no key ${key}, but ${keys.length} others`,
        );
      await until('the service vault', () =>
        /^vault\b.*\bactive\b/m.test(consul('catalog', 'services', '-tags').stdout),
      );
      hold(spawnSync('ls', ['-A', '/vault/data']).stdout.length === 0, 'something was written to /vault/data');
    },
  },
  ...chain('production', [
    {
      part: 'start',
      expect: 'a server starts with all but the seal, speaks TLS, is initialised and opened',
      check: async (t) => {
        t.replaced('storage and ha_storage "consul"', 'raft', 'Consul is tried by itself');
        await startProduction(t, 'production', withoutSeal);
        await t.server.initialise();
        await t.server.unseal();
      },
    },
    {
      part: 'listener',
      expect: 'takes TLS 1.2 with the ciphers of the list alone, and asks nobody for a certificate',
      check: async () => {
        const good = await handshake({ maxVersion: 'TLSv1.2' });
        hold(/^TLSv1.2 TLS_ECDHE_(RSA|ECDSA)_WITH_AES_256_GCM_SHA384$/.test(good), `TLS 1.2: ${good}`);
        const other = await handshake({ maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' });
        hold(!other.startsWith('TLS'), `another cipher is taken: ${other}`);
        const old = await handshake({ minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' });
        hold(!old.startsWith('TLS'), `an old version is taken: ${old}`);
      },
    },
    {
      part: 'log_format',
      expect: 'the log has a JSON object in each line',
      check: (t) => {
        const lines = t.server
          .log()
          .trim()
          .split('\n')
          .filter((line) => line.startsWith('{'));
        hold(
          lines.length > 5 && lines.every((line) => typeof JSON.parse(line) === 'object'),
          `${lines.length} lines are JSON`,
        );
      },
    },
    {
      part: 'telemetry',
      expect: 'StatsD is told',
      check: (t) => until('a message to StatsD', () => /^vault\.\S+:/m.test(t.services.log('statsd'))),
    },
  ]),
  {
    part: 'seal awskms',
    expect: 'the server is initialised with recovery keys, and opens by itself after a restart',
    vault: 'entropy, license_path and performance standbys are of Vault Enterprise',
    check: async (t) => {
      // a server that passes over the stanza says so without AWS
      const isPassedOver = await startProduction(t, 'production-shares', (config) => config)
        .then(() => t.api('GET', 'sys/seal-status'))
        .then(({ body }) => body.type === 'shamir')
        .catch(() => false);
      hold(!isPassedOver, 'the seal of the server is that of key shares');
      await t.services.need('aws');
      const key = JSON.parse(await t.services.awsCall('kms', { Description: 'unseals' }, 'TrentService.CreateKey'))
        .KeyMetadata.Arn;
      t.replaced('kms_key_id', key, 'AWS chooses the ids of keys');
      await startProduction(t, 'production-seal', (config) => config.replace(/arn:aws:kms:[^"]*/, key));
      await t.server.initialise({ recovery: true });
      await t.server.active();
      await t.server.stop();
      await t.server.start();
      await t.server.active();
    },
  },
];
