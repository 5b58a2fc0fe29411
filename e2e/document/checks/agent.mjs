/** The agent: started as the document says, with the templates that its configuration names. */
import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { call } from '../server.mjs';
import { until } from '../services.mjs';
import { hold, loginWorks, notRefused, writeConfig } from './common.mjs';

const TEMPLATES = {
  'database.tpl':
    '{{ with secret "database/creds/readonly" }}user={{ .Data.username }} password={{ .Data.password }}{{ end }}\n',
  'api-keys.tpl': '{{ with secret "secret/data/myapp/config" }}{"api_key": "{{ .Data.data.api_key }}"}{{ end }}\n',
};
const CALLS = '/etc/myapp/systemctl.calls';

export async function startAgent(t) {
  for (const folder of ['/etc/vault/templates', '/etc/myapp']) mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(TEMPLATES)) writeFileSync(`/etc/vault/templates/${name}`, text);
  // the machine has no services to reload: what is asked for is written down
  writeFileSync('/usr/local/bin/systemctl', `#!/bin/sh\necho "$@" >>${CALLS}\n`);
  chmodSync('/usr/local/bin/systemctl', 0o755);
  writeFileSync(t.at('vault-agent.hcl'), t.item.text);
  await writeConfig(t);
  const rules = ['secret/data/myapp/config', 'database/creds/readonly'].map(
    (path) => `path "${path}" { capabilities = ["read"] }`,
  );
  await notRefused(t.api('PUT', 'sys/policies/acl/myapp-policy', { body: { policy: rules.join('\n') } }));
  await t.run('vault agent -config=vault-agent.hcl', { background: true });
  await untilItRuns(t, 'an answer of the agent at port 8100', () => call('http://127.0.0.1:8100', 'GET', 'sys/health'));
}

/** Waits for something that the agent in the background does, as long as it runs. */
export async function untilItRuns(t, what, condition) {
  const end = await until(
    what,
    async () => {
      const said = t.shell.backgroundEnd();
      return said === undefined ? (await condition()) && { said } : { said };
    },
    20,
  );
  hold(end.said === undefined, `the agent ended: ${end.said}`);
}

const read = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const mode = (path) => (statSync(path).mode & 0o777).toString(8);

export const agentParts = [
  {
    part: 'auto_auth',
    expect: '/tmp/vault-token has a token of the Kubernetes role',
    check: async (t) =>
      loginWorks(t, await until('the token', () => read('/tmp/vault-token').trim()), ['myapp-policy']),
  },
  {
    part: 'cache and listener',
    expect: 'port 8100 answers a request without a token with that of the agent',
    check: () =>
      until(
        'an answer',
        async () => {
          const { status, body } = await call('http://127.0.0.1:8100', 'GET', 'secret/data/myapp/config');
          hold(status === 200 && body.data.data.api_key, `answers ${status}`);
          return true;
        },
        15,
      ),
  },
  {
    part: 'template database.conf',
    expect: 'has credentials that PostgreSQL takes and the mode 0640; myapp is reloaded',
    check: async (t) => {
      const written = await until('the file', () => read('/etc/myapp/database.conf'));
      hold(t.services.sql('SELECT 1', `host=postgres dbname=myapp ${written}`) === '1', 'PostgreSQL refuses them');
      hold(mode('/etc/myapp/database.conf') === '640', `the mode is ${mode('/etc/myapp/database.conf')}`);
      await until('systemctl reload myapp', () => read(CALLS).includes('reload myapp'));
    },
  },
  {
    part: 'template api-keys.json',
    expect: 'has the key and the mode 0600',
    check: async () => {
      const written = await until('the file', () => read('/etc/myapp/api-keys.json'));
      hold(
        JSON.parse(written).api_key === 'sk-1234567890abcdef' && mode('/etc/myapp/api-keys.json') === '600',
        `${written.trim()}, mode ${mode('/etc/myapp/api-keys.json')}`,
      );
    },
  },
];
