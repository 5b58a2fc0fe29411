import type { V1Container, V1Pod } from '@kubernetes/client-node';
import { InjectionError } from './annotations.ts';
import type { Texts } from './annotations.ts';
import { injection } from './inject.ts';
import type { InjectorSettings } from './inject.ts';
import { patched } from './json-patch.ts';

const SETTINGS: InjectorSettings = {
  defaults: {
    service: 'http://vault:8200',
    'agent-image': 'coffer:0.1.0',
    'auth-type': 'kubernetes',
    'auth-path': 'auth/kubernetes',
    'agent-inject-default-template': 'map',
    'secret-volume-path': '/vault/secrets',
    'agent-set-security-context': 'true',
    'agent-run-as-user': '100',
    'agent-run-as-group': '1000',
    'agent-limits-mem': '128Mi',
  },
  caPem: '',
  nativeSideCars: true,
};
const TOKEN = { name: 'token', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' };

const podWith = (annotations: Texts): V1Pod => ({
  metadata: {
    name: 'web',
    annotations: Object.fromEntries(
      Object.entries(annotations).map(([name, value]) => [`vault.hashicorp.com/${name}`, value]),
    ),
  },
  spec: {
    containers: [
      { name: 'web', image: 'web:1', volumeMounts: [TOKEN] },
      { name: 'proxy', image: 'proxy:1' },
    ],
  },
});

const ASKS = { 'agent-inject': 'true', role: 'web', 'agent-inject-secret-db.txt': 'secret/data/db' };

function injected(annotations: Texts, settings = SETTINGS): V1Pod {
  const pod = podWith({ ...ASKS, ...annotations });
  return patched(pod, injection(pod, 'shop', settings).patch ?? []);
}

const names = (containers: readonly V1Container[] | undefined): readonly string[] =>
  (containers ?? []).map(({ name }) => name);

function configOf(container: V1Container | undefined): unknown {
  const text = container?.env?.find(({ name }) => name === 'VAULT_CONFIG')?.value ?? '';
  return JSON.parse(Buffer.from(text, 'base64').toString('utf8'));
}

it.each([
  ['its containers', undefined, { type: 'Localhost', localhostProfile: 'app.json' }, { type: 'RuntimeDefault' }],
  ['the pod', { type: 'Localhost', localhostProfile: 'pod.json' }, { type: 'RuntimeDefault' }, undefined],
  ['nothing', undefined, undefined, undefined],
])('gives agents a seccomp profile only if they need one, with a profile on %s', (_, ofPod, ofContainers, expected) => {
  const pod = podWith(ASKS);
  const containers = pod.spec?.containers ?? [];
  if (ofPod) pod.spec = { containers, securityContext: { seccompProfile: ofPod } };
  if (ofContainers) for (const one of containers) one.securityContext = { seccompProfile: ofContainers };
  const agents = patched(pod, injection(pod, 'shop', SETTINGS).patch ?? []).spec?.initContainers ?? [];
  expect(agents.map(({ securityContext }) => securityContext?.seccompProfile)).toEqual([expected, expected]);
});

it('lets a job end: the agent that stays is a native side car', () => {
  const { spec, metadata } = injected({});
  expect(names(spec?.containers)).toEqual(['web', 'proxy']);
  expect(spec?.initContainers?.map(({ name, restartPolicy }) => [name, restartPolicy])).toEqual([
    ['vault-agent-init', undefined],
    ['vault-agent', 'Always'],
  ]);
  for (const { volumeMounts } of spec?.containers ?? [])
    expect(volumeMounts).toContainEqual({ name: 'vault-secrets', mountPath: '/vault/secrets' });
  expect(metadata?.annotations?.['vault.hashicorp.com/agent-inject-status']).toBe('injected');
});

it('is a container beside the others on an older cluster', () => {
  const { spec } = injected({}, { ...SETTINGS, nativeSideCars: false });
  expect(names(spec?.containers)).toEqual(['web', 'proxy', 'vault-agent']);
  expect(names(spec?.initContainers)).toEqual(['vault-agent-init']);
});

it.each([
  [{ 'agent-pre-populate-only': 'true' }, ['vault-agent-init']],
  [{ 'agent-pre-populate': 'false' }, ['vault-agent']],
])('injects the agents that are asked for: %j', (annotations, expected) => {
  expect(names(injected(annotations).spec?.initContainers)).toEqual(expected);
});

it.each([
  [{}, undefined],
  [{ 'error-on-missing-key-db.txt': 'true' }, true],
  [{ 'error-on-missing-key-db.txt': 'false' }, false],
])('gives the agent error_on_missing_key only as %j says', (annotations, expected) => {
  const [init] = injected(annotations).spec?.initContainers ?? [];
  const { template } = configOf(init) as { template: { error_on_missing_key?: boolean }[] };
  expect(template.map((each) => each.error_on_missing_key)).toEqual([expected]);
});

it('has the agent log in by the role, and write the file', () => {
  const [init, stays] = injected({}).spec?.initContainers ?? [];
  const template = {
    destination: '/vault/secrets/db.txt',
    contents: expect.stringContaining('secret "secret/data/db"') as unknown,
  };
  const method = {
    type: 'kubernetes',
    mount_path: 'auth/kubernetes',
    config: { role: 'web', token_path: `${TOKEN.mountPath}/token` },
  };
  expect(configOf(init)).toMatchObject({ exit_after_auth: true, auto_auth: { method }, template: [template] });
  expect(configOf(stays)).toMatchObject({ exit_after_auth: false });
});

it('follows what annotations say of a file', () => {
  const { spec } = injected({
    'agent-inject-template-DB.txt': '{{ 1 }}',
    'agent-inject-file-DB.txt': 'sub/own.conf',
    'agent-inject-perms-DB.txt': '0400',
    'agent-inject-command-DB.txt': 'true',
    'secret-volume-path-DB.txt': '/etc/app',
    'agent-inject-template-file-other': '/vault/custom/o.tpl',
    'agent-inject-containers': 'web',
  });
  expect(configOf(spec?.initContainers?.[0])).toMatchObject({
    template: [
      { destination: '/etc/app/sub/own.conf', contents: '{{ 1 }}', perms: '0400', command: 'true' },
      { destination: '/vault/secrets/db.txt' },
      { destination: '/vault/secrets/other', source: '/vault/custom/o.tpl' },
    ],
  });
  expect(spec?.containers.map(({ volumeMounts = [] }) => volumeMounts.length)).toEqual([3, 0]);
});

it('revokes a token without reading annotations as commands', () => {
  const { spec } = injected({
    'agent-revoke-on-shutdown': 'true',
    service: 'http://a;reboot',
    'agent-revoke-grace': '2',
  });
  const [, , script, ...words] = spec?.initContainers?.at(-1)?.lifecycle?.preStop?.exec?.command ?? [];
  expect(script).not.toContain('reboot');
  expect(words).toEqual(['2', '-address=http://a;reboot']);
});

it('changes the agent as a JSON patch says', () => {
  const { spec } = injected({ 'agent-json-patch': '[{"op":"replace","path":"/image","value":"own:1"}]' });
  expect(spec?.initContainers?.map(({ image }) => image)).toEqual(['coffer:0.1.0', 'own:1']);
});

it.each([[{ 'agent-inject': 'false' }], [{ 'agent-inject-status': 'injected' }]])('leaves a pod alone: %j', (own) => {
  expect(injection(podWith({ ...ASKS, ...own }), 'shop', SETTINGS)).toEqual({ unheeded: [] });
});

it.each([
  [{ ...ASKS, 'agent-inject-comand-db.txt': 'true' }, ['agent-inject-comand-db.txt']],
  [{ ...ASKS, 'agent-inject-command-other': 'true', 'agent-limits-cpu': '1' }, ['agent-inject-command-other']],
  [{ 'agnet-inject': 'true', role: 'web' }, ['agnet-inject', 'role']],
])('names annotations without effect: %j', (annotations, expected) => {
  const { unheeded } = injection(podWith(annotations), 'shop', SETTINGS);
  expect(unheeded).toEqual(expected.map((name) => `vault.hashicorp.com/${name}`));
});

it.each([
  [{ 'agent-inject': 'perhaps' }, 'agent-inject: expected true or false'],
  [{ role: '' }, 'role: expected the role'],
  [{ service: '' }, 'service: expected the address'],
  [{ 'agent-run-as-user': 'root' }, 'agent-run-as-user: expected a whole number'],
  [{ 'agent-limits-cpu': 'lots' }, 'agent-limits-cpu: expected a quantity such as 500m or 128Mi, got "lots"'],
  [{ 'template-static-secret-render-interval': '5 min' }, 'render-interval: expected a duration'],
  [{ 'auth-min-backoff': 'soon' }, 'auth-min-backoff: expected a duration'],
  [{ 'template-lease-renewal-threshold': '2' }, 'template-lease-renewal-threshold: expected a number from 0 to 1'],
  // Though no token is revoked.
  [{ 'agent-revoke-grace': '5s' }, 'agent-revoke-grace: expected a whole number'],
  [
    { 'agent-pre-populate': 'false', 'agent-pre-populate-only': 'true' },
    'agent-pre-populate: expected true with agent-pre-populate-only, got "false"',
  ],
  [{ 'agent-image': '' }, 'agent-image: expected the image'],
  [{ 'auth-path': '' }, 'auth-path: expected the mount path of the auth method'],
  [{ 'agent-inject-default-template': 'xml' }, 'expected map or json'],
  [{ 'agent-inject-default-template': 'xml', 'agent-inject-template-db.txt': 'own' }, 'expected map or json'],
  [{ 'agent-json-patch': '{' }, 'agent-json-patch: expected a JSON patch'],
  [{ 'agent-json-patch': '{}', 'agent-pre-populate-only': 'true' }, 'agent-json-patch: expected a JSON patch'],
  [{ 'agent-init-json-patch': '{', 'agent-pre-populate': 'false' }, 'agent-init-json-patch: expected a JSON patch'],
  [{ 'agent-service-account-token-volume-name': 'none' }, 'a projected volume with a token'],
])('refuses %j, and says what was expected', (own, expected) => {
  const pod = podWith({ ...ASKS, ...own });
  expect(() => injection(pod, 'shop', SETTINGS)).toThrow(InjectionError);
  expect(() => injection(pod, 'shop', SETTINGS)).toThrow(expected);
});

it.each([
  ['["+a"]', ['+a']],
  ['12', 12],
  ['[+a]', '[+a]'],
  ['007', '007'],
])('passes on the telemetry value %s', (text, value) => {
  const { spec } = injected({ 'agent-telemetry-some-name': text });
  expect(configOf(spec?.initContainers?.[0])).toMatchObject({ telemetry: { some_name: value } });
});

it('refuses a pod without a token, and pods of the system', () => {
  const pod = podWith(ASKS);
  expect(() => injection(pod, 'kube-system', SETTINGS)).toThrow('kube-system');
  const without = { ...pod, spec: { containers: [{ name: 'web' }] } };
  expect(() => injection(without, 'shop', SETTINGS)).toThrow('automountServiceAccountToken');
});

it('does not share processes that the pod keeps apart', () => {
  const pod = podWith({ ...ASKS, 'agent-share-process-namespace': 'true' });
  const apart: V1Pod = { ...pod, spec: { containers: pod.spec?.containers ?? [], shareProcessNamespace: false } };
  expect(() => injection(apart, 'shop', SETTINGS)).toThrow('agent-share-process-namespace: expected false');
});

it('sets a user that the pod names, though the injector leaves users to images', () => {
  const settings = { ...SETTINGS, defaults: { ...SETTINGS.defaults, 'agent-set-security-context': 'false' } };
  const userIn = (annotations: Texts): unknown =>
    injected(annotations, settings).spec?.initContainers?.[0]?.securityContext?.runAsUser;
  expect([userIn({}), userIn({ 'agent-run-as-user': '7' })]).toEqual([undefined, 7]);
  expect(userIn({ 'agent-run-as-user': '7', 'agent-set-security-context': 'false' })).toBeUndefined();
});

it('gives no large pod the product of its containers and folders, or of its files and their path', () => {
  const numbers = Array.from({ length: 1000 }, (_, at) => String(at));
  const folders = numbers.flatMap((at) => [
    [`agent-inject-secret-${at}`, 'kv/a'],
    [`secret-volume-path-${at}`, `/${at}`],
  ]);
  const pod = podWith({ ...ASKS, ...Object.fromEntries(folders) });
  const containers = [...(pod.spec?.containers ?? []), ...numbers.map((name) => ({ name }))];
  expect(() => injection({ ...pod, spec: { containers } }, 'shop', SETTINGS)).toThrow(
    'expected fewer secret directories, or fewer containers: 1001 in each of 1002 are too many',
  );
  const files = numbers.map((at) => [`agent-inject-secret-${at}`, 'kv/a']);
  const long = podWith({ ...ASKS, ...Object.fromEntries(files), 'secret-volume-path': `/${'a'.repeat(1000)}` });
  expect(() => injection(long, 'shop', SETTINGS)).toThrow('secret-volume-path: expected a shorter path for 1001 files');
});
