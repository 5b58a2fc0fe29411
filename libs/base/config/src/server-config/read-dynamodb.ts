import { optional } from './read-listener.ts';
import type { BlockReader } from './reader.ts';
import type { DynamodbConfig } from './server-config.ts';

/** AWS's own rule. */
const TABLE = /^[\w.-]{3,255}$/;
const UNITS = { min: 1, max: 1_000_000 };

/** `storage "dynamodb" { … }`. @throws ConfigError */
export function readDynamodb(reader: BlockReader, at: DynamodbConfig['at'], haEnabled: boolean): DynamodbConfig {
  const table = reader.text('table');
  if (table !== undefined && !TABLE.test(table))
    throw reader.error(
      reader.position('table'),
      'table: expected the name of a table: 3 to 255 letters, digits, "_", "-" and "."',
    );
  const endpoint = reader.text('endpoint') || undefined;
  if (endpoint !== undefined && !/^https?:\/\/[^/\s?#@]+\/?$/.test(endpoint))
    throw reader.error(
      reader.position('endpoint'),
      'endpoint: expected an address such as "https://dynamodb.eu-central-1.amazonaws.com"',
    );
  const [read, write] = [reader.int('read_capacity', UNITS), reader.int('write_capacity', UNITS)];
  if ((read === undefined) !== (write === undefined))
    throw reader.error(
      reader.position(read === undefined ? 'write_capacity' : 'read_capacity'),
      'read_capacity and write_capacity: expected both, or neither',
    );
  const [accessKey, secretKey] = [reader.text('access_key') || undefined, reader.text('secret_key') || undefined];
  if ((accessKey === undefined) !== (secretKey === undefined))
    throw reader.error(
      reader.position(accessKey === undefined ? 'secret_key' : 'access_key'),
      'access_key and secret_key: expected both, or neither',
    );
  return {
    kind: 'dynamodb',
    at,
    haEnabled,
    ...optional('table', table),
    ...optional('endpoint', endpoint),
    ...optional('region', reader.text('region') || undefined),
    ...optional('accessKey', accessKey),
    ...optional('secretKey', secretKey),
    ...optional('sessionToken', reader.text('session_token') || undefined),
    ...(read === undefined || write === undefined ? {} : { capacity: { read, write } }),
  };
}
