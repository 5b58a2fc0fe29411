import type { GoStruct } from '@coffer/go-template';
import type { Question } from './question.ts';
import { at, bool, entriesOf, int, itemsOf, plainText, sortedBy, sortedTexts, struct } from './shapes.ts';
import { text, textMap, texts, time, uint } from './shapes.ts';
import type { Reading, Shape } from './shapes.ts';

const INDEXES = { CreateIndex: uint, ModifyIndex: uint };
const bytes: Shape = (json) => Buffer.from(plainText(json), 'base64').toString('latin1');

const node = struct('*dependency.Node', {
  ...{ ID: text, Node: text, Address: text, Datacenter: text },
  ...{ TaggedAddresses: textMap, Meta: textMap },
});

const nodeService = struct('*dependency.CatalogNodeService', {
  ...{ ID: text, Service: text, Tags: sortedTexts, Meta: textMap },
  ...{ Port: int, Address: text, EnableTagOverride: bool },
});

const catalogNode = struct('*dependency.CatalogNode', {
  Node: (json) => (json ? node(json) : null),
  Services: (json) => sortedBy(itemsOf(json).map(nodeService), 'Service', 'ID'),
});

const check = struct('*api.HealthCheck', {
  ...{ Node: text, CheckID: text, Name: text, Status: text, Notes: text, Output: text },
  ...{ ServiceID: text, ServiceName: text, ServiceTags: texts, Type: text, ExposedPort: int, ...INDEXES },
});

const address = struct('api.ServiceAddress', { Address: text, Port: int });

const healthService = struct('*dependency.HealthService', {
  Node: ['entry.Node.Node', text],
  NodeID: ['entry.Node.ID', text],
  NodeAddress: ['entry.Node.Address', text],
  NodeTaggedAddresses: ['entry.Node.TaggedAddresses', textMap],
  NodeMeta: ['entry.Node.Meta', textMap],
  ServiceMeta: ['entry.Service.Meta', textMap],
  Address: ['entry', (entry) => text(at(entry, 'Service.Address') || at(entry, 'Node.Address'))],
  ServiceTaggedAddresses: [
    'entry.Service.TaggedAddresses',
    (json) => new Map(entriesOf(json).map(([name, one]) => [text(name), address(one)])),
  ],
  ID: ['entry.Service.ID', text],
  Name: ['entry.Service.Service', text],
  Tags: ['entry.Service.Tags', sortedTexts],
  Checks: ['entry.Checks', (json) => itemsOf(json).map(check)],
  Status: ['status', text],
  Port: ['entry.Service.Port', int],
  Weights: ['entry.Service.Weights', struct('api.AgentWeights', { Passing: int, Warning: int })],
});

const peering = struct('*dependency.Peering', {
  ...{ ID: text, Name: text, Partition: text, Meta: textMap, PeeringState: ['State', text] },
  ...{ PeerID: text, PeerServerName: text, PeerServerAddresses: texts },
  StreamStatus: struct('dependency.PeeringStreamStatus', {
    ...{ ImportedServices: texts, ExportedServices: texts },
    ...{ LastHeartbeat: time, LastReceive: time, LastSend: time },
  }),
  Remote: struct('dependency.PeeringRemoteInfo', { Partition: text, Datacenter: text }),
});

const root = struct('*api.CARoot', {
  ...{ ID: text, Name: text, RootCertPEM: ['RootCert', text], Active: bool },
  ...{ NotBefore: time, NotAfter: time, ...INDEXES },
});

const leaf = struct('*api.LeafCert', {
  ...{ SerialNumber: text, CertPEM: text, PrivateKeyPEM: text, Service: text, ServiceURI: text },
  ...{ ValidAfter: time, ValidBefore: time, ...INDEXES },
});

const snippet = struct('*dependency.CatalogSnippet', { Name: ['0', text], Tags: ['1', sortedTexts] });

const pairBelow = (prefix: string): ((json: unknown) => GoStruct) =>
  struct('*dependency.KeyPair', {
    Path: ['Key', text],
    Key: (path) => text(plainText(path).slice(prefix.length).replace(/^\/+/, '')),
    ...{ Value: bytes, ...INDEXES, LockIndex: uint, Flags: uint, Session: text },
  });

/** The worst state of an instance's checks. */
function statusOf(entry: unknown): string {
  const states = itemsOf(at(entry, 'Checks')).map((one) =>
    /^(_node_maintenance$|_service_maintenance:)/.test(plainText(at(one, 'CheckID')))
      ? 'maintenance'
      : at(one, 'Status'),
  );
  const worst = ['maintenance', 'critical', 'warning'].find((state) => states.includes(state));
  return worst ?? (states.every((state) => state === 'passing') ? 'passing' : '');
}

/** With `~node` Consul sorts by distance. */
const unlessNear = ({ parameters }: Question, ...names: readonly string[]): readonly string[] =>
  parameters.near ? [] : names;

const health = (part: string): Reading => ({
  place: ({ name }) => [`health/${part}/${name}`],
  value: (json, question) => {
    const instances = itemsOf(json)
      .map((entry) => ({ entry, status: statusOf(entry) }))
      .filter(({ status }) => question.states.some((state) => state === status || state === 'any'));
    return sortedBy(instances.map(healthService), ...unlessNear(question, 'Node', 'ID'));
  },
});

const key: Reading = {
  place: ({ name }) => [`kv/${name}`],
  value: (json) => (json === null ? null : bytes(at(json, '0.Value'))),
};

/** @see https://developer.hashicorp.com/consul/api-docs */
export const CONSUL = {
  caLeaf: { place: ({ name }) => [`agent/connect/ca/leaf/${name}`], value: leaf },
  caRoots: { place: () => ['agent/connect/ca/roots'], value: (json) => itemsOf(at(json, 'Roots')).map(root) },
  connect: health('connect'),
  datacenters: {
    place: () => ['catalog/datacenters'],
    value: async (json, { name: onlyReachable }, answers) => {
      const names = itemsOf(json).map(plainText);
      if (onlyReachable === 'false') return sortedTexts(names);
      const reached = await Promise.all(names.map((dc) => answers('catalog/services', { dc, consistent: 'true' })));
      return sortedTexts(names.filter((_, place) => reached[place]));
    },
  },
  key: { ...key, isNeeded: true },
  keyIfAny: key,
  keys: {
    place: ({ name }) => [`kv/${name}`, { recurse: 'true' }],
    value: (json, { name }) => itemsOf(json).map(pairBelow(name)),
  },
  node: {
    place: async ({ name }, get) => [
      `catalog/node/${name || plainText(at(await get('agent/self'), 'Config.NodeName'))}`,
    ],
    value: catalogNode,
  },
  nodes: {
    place: () => ['catalog/nodes'],
    value: (json, question) => sortedBy(itemsOf(json).map(node), ...unlessNear(question, 'Node', 'Address')),
  },
  peerings: {
    place: () => ['peerings'],
    value: (json) => sortedBy(itemsOf(json).map(peering), 'PeeringState', 'Partition', 'Name'),
  },
  service: health('service'),
  services: { place: () => ['catalog/services'], value: (json) => sortedBy(entriesOf(json).map(snippet), 'Name') },
} satisfies Record<string, Reading>;
