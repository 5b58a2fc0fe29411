import { readConsulAccess } from './read-consul-access.ts';
import { readPodRegistration } from './read-kubernetes.ts';
import { optional } from './read-listener.ts';
import { BlockReader } from './reader.ts';
import type { ConfigNote } from './reader.ts';
import type { ConsulAccess, ConsulRegistration, PodRegistration } from './server-config.ts';

/** Long enough for a few signs of life. */
const CHECK_SECONDS = { min: 1, max: 3600, otherwise: 5 };

/** What a `service_registration` asks for: one of the two. */
export interface ReadRegistration {
  readonly registration?: ConsulRegistration;
  readonly podRegistration?: PodRegistration;
  readonly notes: readonly ConfigNote[];
}

/** `service_registration "consul"` or `"kubernetes"`; of another type it is only told. @throws ConfigError */
export function readRegistration(file: string, reader: BlockReader): ReadRegistration {
  const [block, second] = reader.typedBlocks('service_registration');
  if (second) throw reader.error(second.at, 'expected one service_registration block only');
  if (!block) return { notes: [] };
  const { type, body, at } = block;
  const inner = new BlockReader(file, body);
  const place = { file, position: at };
  if (type === 'kubernetes') return { podRegistration: readPodRegistration(inner, place), notes: inner.rest() };
  if (type !== 'consul') return { notes: [{ key: 'service_registration', ...place, kind: 'not-in-effect' }] };
  const registration = readService(inner, readConsulAccess(inner, place));
  return { ...optional('registration', registration), notes: inner.rest() };
}

/** What a node tells Consul of itself; undefined where it is to tell nothing. @throws ConfigError */
export function readService(reader: BlockReader, access: ConsulAccess): ConsulRegistration | undefined {
  const service = reader.text('service') || 'vault';
  if (!/^[A-Za-z0-9-]{1,63}$/.test(service))
    throw reader.error(reader.position('service'), 'service: expected a DNS name: letters, digits and "-"');
  const checkSeconds = reader.duration('check_timeout') ?? CHECK_SECONDS.otherwise;
  if (checkSeconds < CHECK_SECONDS.min || checkSeconds > CHECK_SECONDS.max)
    throw reader.error(reader.position('check_timeout'), 'check_timeout: expected "1s" to "1h"');
  const registration: ConsulRegistration = {
    ...access,
    service,
    tags: reader.texts('service_tags') ?? [],
    checkSeconds,
    ...optional('serviceAddress', reader.text('service_address')),
  };
  return reader.bool('disable_registration') ? undefined : registration;
}
