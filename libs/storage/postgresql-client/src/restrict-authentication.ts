import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { ParameterError } from './client-parameters.ts';
import type { ClientParameters } from './client-parameters.ts';

/** The members of a `pg.Client` that its types leave out. */
interface ClientInternals {
  enableChannelBinding: boolean;
  readonly connection: EventEmitter & { readonly stream: Socket; readonly ssl: unknown };
}

interface Message {
  readonly name: string;
  readonly mechanisms?: readonly string[];
}

/** The server's requests, by the names of `require_auth`. */
const METHODS = new Map([
  ['authenticationCleartextPassword', 'password'],
  ['authenticationMD5Password', 'md5'],
  ['authenticationSASL', 'scram-sha-256'],
]);

/**
 * Enforces `require_auth` and `channel_binding`: the connection fails before a password is sent in another way, and
 * where the server skips the authentication.
 *
 * @param client a `pg.Client` that is not connected yet
 */
export function restrictAuthentication(client: object, { authMethods, channelBinding }: ClientParameters): void {
  const internals = client as ClientInternals;
  const { connection } = internals;
  const hasTls = Boolean(connection.ssl);
  internals.enableChannelBinding = hasTls && channelBinding !== 'disable';
  let completed = 'none';
  let isBound = false;

  const violationOf = (method: string): ParameterError | undefined => {
    if (!authMethods.includes(method)) return new ParameterError('require_auth', `the server uses ${method}`);
    if (channelBinding !== 'require' || (isBound && method === 'scram-sha-256')) return undefined;
    return new ParameterError('channel_binding', 'the server does not use SCRAM-SHA-256-PLUS');
  };

  // It is emitted before the event of the message's own name, on which the library acts.
  connection.on('message', function check({ name, mechanisms }: Message): void {
    const requested = METHODS.get(name);
    if (mechanisms) isBound = hasTls && mechanisms.includes('SCRAM-SHA-256-PLUS');
    // SCRAM counts from the server's proof on, which the library verifies.
    if (name === 'authenticationSASLFinal') completed = 'scram-sha-256';
    else if (requested !== undefined && !mechanisms) completed = requested;
    const method = name === 'readyForQuery' ? completed : requested;
    const violation = method === undefined ? undefined : violationOf(method);
    if (violation ?? name === 'readyForQuery') connection.off('message', check);
    if (!violation) return;
    for (const event of [...METHODS.keys(), 'readyForQuery']) connection.removeAllListeners(event);
    connection.emit('error', violation);
    connection.stream.destroy();
  });
}
