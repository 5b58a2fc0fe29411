import type { ClientSettings } from '@coffer/api-client';
import { parseFile } from '@coffer/config';
import { readTextFile } from '@coffer/kernel';
import type { AzureDestination, GoogleDestination } from '@coffer/secret-store';
import { addressOf, namespaceOf } from '../http-flags.ts';
import { ConfigBlock } from './config-block.ts';
import { kvPath } from './kv-secret.ts';
import { FILTERS, readTransforms } from './mapping-rules.ts';
import type { Filter } from './mapping-rules.ts';

export interface AwsSource {
  readonly type: 'aws';
  readonly region: string | undefined;
  readonly profile: string | undefined;
  /** A role of an AWS secrets engine that issues the credentials. */
  readonly role: { readonly server: Partial<ClientSettings>; readonly path: string } | undefined;
}

type Store =
  | AwsSource
  | { readonly type: 'azure'; readonly settings: AzureDestination }
  | { readonly type: 'gcp'; readonly settings: GoogleDestination };

export type Source = Store & { readonly name: string; readonly allowedAddresses: readonly string[] | undefined };

export interface Destination {
  readonly name: string;
  readonly mount: string;
  /** Overrides the CLI's settings. */
  readonly server: Partial<ClientSettings>;
}

export interface Mapping {
  readonly source: Source;
  readonly destination: Destination;
  readonly matches: Filter;
  readonly rename: (name: string) => string;
}

/** An empty file must not select the default credentials. */
function readCredentials(file: string): string {
  const text = readTextFile(file).trim();
  if (text === '') throw new Error(`${file} is empty`);
  return text;
}

function readServer(block: ConfigBlock, prefix = ''): Partial<ClientSettings> {
  const address = block.parsed(`${prefix}address`, addressOf);
  const token = block.parsed(`${prefix}credentials_file`, readCredentials);
  const namespace = block.parsed(`${prefix}namespace`, kvPath);
  return {
    ...(address && { address }),
    ...(token && { token }),
    ...(namespace && { namespace: namespaceOf(namespace) }),
  };
}

/** Names of the Azure CLI that differ from the SDK's. */
const AZURE_CLOUDS = new Map([
  ['AzureCloud', 'AzurePublicCloud'],
  ['AzureUSGovernment', 'AzureUSGovernmentCloud'],
]);

const STORES: Readonly<Record<string, (block: ConfigBlock) => Store>> = {
  source_aws(block) {
    block.exclusive('credentials_profile', 'vault_mount_path');
    const server = readServer(block, 'vault_');
    const isDynamic = block.text('vault_role_name') || block.text('vault_mount_path') || Object.keys(server).length > 0;
    const role = isDynamic
      ? { server, path: `${block.required('vault_mount_path')}/creds/${block.required('vault_role_name')}` }
      : undefined;
    return { type: 'aws', region: block.text('region'), profile: block.text('credentials_profile'), role };
  },
  source_azure: (block) => ({
    type: 'azure',
    settings: {
      key_vault_uri: block.required('key_vault_uri'),
      tenant_id: block.text('tenant_id'),
      client_id: block.text('client_id'),
      client_secret: block.parsed('credentials_file', readCredentials),
      cloud: block.parsed('cloud_name', (name) => AZURE_CLOUDS.get(name) ?? name),
    },
  }),
  source_gcp(block) {
    block.exclusive('credentials', 'credentials_file');
    const credentials =
      block.parsed('credentials_file', readCredentials) ??
      block.parsed('credentials', (text) => (text.startsWith('@') ? readCredentials(text.slice(1)) : text));
    return { type: 'gcp', settings: { credentials, project_id: block.text('project_id') } };
  },
};

function readDestination(block: ConfigBlock): Omit<Destination, 'name'> {
  if (block.bool('is_hcp_vault_cluster'))
    throw block.invalid('is_hcp_vault_cluster', 'not supported. Remove it, and give the full path in namespace');
  block.exclusive('token', 'credentials_file');
  const token = block.text('token');
  const mount = block.parsed('mount', kvPath) ?? block.missing('mount');
  return { mount, server: { ...readServer(block), ...(token && { token }) } };
}

function define<T>(known: Map<string, T & { name: string }>, block: ConfigBlock, value: T): void {
  const name = block.required('name');
  if (known.has(name)) throw block.invalid('name', `"${name}" is defined twice`);
  known.set(name, { ...value, name });
}

function lookUp<T>(known: ReadonlyMap<string, T>, block: ConfigBlock, option: string): T {
  const found = known.get(block.required(option));
  if (!found) throw block.invalid(option, `"${block.required(option)}" is not defined`);
  return found;
}

/** @returns the mappings, in the order in which they are tried @throws ConfigError */
export function readConfig(file: string): readonly Mapping[] {
  const root = new ConfigBlock(file, parseFile(file).body);
  for (const type of [...Object.keys({ ...STORES, ...FILTERS }), 'destination_vault']) root.has(type);
  root.rejectUnread('an import configuration');
  const [sources, destinations] = [new Map<string, Source>(), new Map<string, Destination>()];
  const mappings = new Map<string, Mapping & { name: string; priority: number; line: number }>();
  for (const [type, read] of Object.entries(STORES))
    root.each(type, (block) =>
      define(sources, block, { ...read(block), allowedAddresses: block.texts('allowed_ipv4_cidrs') }),
    );
  root.each('destination_vault', (block) => define(destinations, block, readDestination(block)));
  const max = Number.MAX_SAFE_INTEGER;
  for (const [type, readFilter] of Object.entries(FILTERS))
    root.each(type, (block) =>
      define(mappings, block, {
        source: lookUp(sources, block, 'source'),
        destination: lookUp(destinations, block, 'destination'),
        matches: readFilter(block),
        rename: readTransforms(block),
        priority: block.int('priority', { min: 0, max }) ?? max,
        line: block.at.line,
      }),
    );
  if (mappings.size === 0) root.missing('mapping');
  return [...mappings.values()].sort((a, b) => a.priority - b.priority || a.line - b.line);
}
