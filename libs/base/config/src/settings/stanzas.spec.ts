import { jest } from '@jest/globals';
import { parseServerConfig } from '../server-config/load-server-config.ts';
import { BlockReader } from '../server-config/reader.ts';
import { STANZAS } from './stanzas.ts';

const STORAGE = 'storage "inmem" {}';
const LISTENER = 'listener "tcp" { tls_disable = true }';
const BOTH = `${STORAGE} ${LISTENER}`;
const storage = (type: string, body = ''): string => `${LISTENER}\nstorage "${type}" { ${body} }`;

/** A configuration that has the stanza on its last line, and what the parser reads there without documenting it. */
const SAMPLES: Readonly<Record<string, readonly [text: string, undocumented?: string]>> = {
  'Top level': [BOTH, 'backend ha_backend'],
  'listener "tcp"': [`${STORAGE}\nlistener "tcp" { tls_cert_file = "a" tls_key_file = "b" }`],
  'listener "unix"': [`${STORAGE}\nlistener "unix" {}`, 'tls_'],
  telemetry: [`${BOTH}\ntelemetry {}`],
  user_lockout: [`${BOTH}\nuser_lockout "all" {}`],
  initialize: [`${BOTH} initialize "a" {\nrequest "b" { operation = "read" path = "c" } }`],
  'storage "raft"': [storage('raft', 'path = "a"')],
  retry_join: [storage('raft', 'path = "a"\nretry_join { leader_api_addr = "http://a" }')],
  'storage "file"': [storage('file', 'path = "a"')],
  'storage "inmem"': [storage('inmem')],
  'storage "postgresql"': [storage('postgresql')],
  'storage "etcd"': [storage('etcd'), 'discovery_srv'],
  'storage "consul"': [storage('consul')],
  'storage "dynamodb"': [storage('dynamodb')],
  'storage "kubernetes"': [storage('kubernetes')],
  'service_registration "consul"': [`${BOTH}\nservice_registration "consul" {}`],
  'service_registration "kubernetes"': [`${BOTH}\nservice_registration "kubernetes" {}`],
  seal: [`${BOTH}\nseal "static" {}`],
  'kms_library "pkcs11"': [`${BOTH}\nkms_library "pkcs11" {}`],
  'entropy "seal"': [`${BOTH}\nentropy "seal" { mode = "augmentation" }`],
};

/** Older names of `api_addr` and `cluster_addr`, in any storage stanza. */
const IN_STORAGE = ['redirect_addr', 'advertise_addr', 'cluster_addr'];

const TYPES = {
  has: undefined,
  text: 'string',
  bool: 'bool',
  int: 'int',
  duration: 'duration',
  texts: 'list',
  blocks: 'block',
  typedBlocks: 'block',
} as const;

/** The names that the parser asks of the block on the last line, with their types. */
function readBy(text: string, isTop: boolean): Map<string, string | undefined> {
  const spies = Object.entries(TYPES).map(
    ([method, type]) => [jest.spyOn(BlockReader.prototype, method as 'text'), type] as const,
  );
  parseServerConfig(text);
  const found = new Map<string, string | undefined>();
  for (const [spy, type] of spies) {
    spy.mock.calls.forEach(([name], index) => {
      const { line, column } = (spy.mock.contexts[index] as BlockReader).at;
      if (isTop ? column === 1 : line === text.split('\n').length) found.set(name, type);
    });
    spy.mockRestore();
  }
  return found;
}

const isTyped = (name: string): boolean => name === 'listener' || name.startsWith('seal "');

describe.each(STANZAS.filter(({ name }) => !isTyped(name)))('$name', (stanza) => {
  const [text = '', undocumented = ''] = SAMPLES[stanza.name] ?? [];
  const parts = STANZAS.filter(({ name }) => name === stanza.name || stanza.name.startsWith(`${name} "`)).filter(
    ({ name }) => name === stanza.name || name === 'listener',
  );
  const declared = new Map(parts.flatMap(({ settings }) => Object.entries(settings)));

  it('declares exactly the settings that the parser reads, with their types', () => {
    const read = readBy(text, stanza.name === 'Top level');
    const isExempt = (name: string): boolean =>
      parts.some(({ notInEffect = {} }) => name in notInEffect) ||
      (stanza.name.startsWith('storage') && IN_STORAGE.includes(name)) ||
      undocumented.split(' ').some((prefix) => prefix !== '' && name.startsWith(prefix));
    expect([...read.keys()].filter((name) => !isExempt(name)).sort()).toEqual([...declared.keys()].sort());
    for (const [name, [type]] of declared) expect([name, read.get(name) ?? type]).toEqual([name, type]);
  });
});
