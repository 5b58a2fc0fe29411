import { renderAddress, renderClusterUrl, withScheme } from './address-template.ts';
import { optional } from './optional.ts';
import type { BlockReader } from './reader.ts';
import type { ServerConfig } from './server-config.ts';

/** Older files give the addresses in their storage block, under these names. */
export const ADDRESSES_IN_STORAGE = ['redirect_addr', 'advertise_addr', 'cluster_addr'];

/** `api_addr` and `cluster_addr` of a file. @param storage its `ha_storage`, or else `storage` @throws ConfigError */
export function readAddresses(
  top: BlockReader,
  storage: BlockReader | undefined,
): Pick<ServerConfig, 'apiAddr' | 'clusterAddr'> {
  const older = (name: string): string | undefined => storage && readUrl(storage, name);
  return {
    ...optional('apiAddr', readUrl(top, 'api_addr') ?? older('redirect_addr') ?? older('advertise_addr')),
    ...optional('clusterAddr', readUrl(top, 'cluster_addr') ?? older('cluster_addr')),
  };
}

/** '' is as good as nothing, as in the files that container images write. */
function readUrl(reader: BlockReader, name: string): string | undefined {
  const text = reader.text(name);
  if (text === undefined || text === '') return undefined;
  const reject = (reason: string): Error => reader.error(reader.position(name), `${name}: ${reason}`);
  const address = (name === 'cluster_addr' ? renderClusterUrl : renderAddress)(text, reject);
  // The default scheme is the listener's, which may be in another file.
  const url = withScheme(address, 'https');
  if (
    !/^(?:https?:\/\/[^/\s?#@:][^\s?#@]*|unix:\/\/\/.+)$/.test(url) ||
    /^https?:(?!\/\/)/i.test(address) ||
    !URL.canParse(url)
  )
    throw reject('expected an address such as "https://10.0.0.1:8200"');
  return address;
}
