import { bytes, flag, integer, message, text, timestampMs } from '@coffer/protobuf';
import { jsonObject, nothing, texts } from './common-types.ts';
import { service } from './rpc.ts';

/** By their numbers on the wire. */
export const CREDENTIAL_TYPES = ['password', 'rsa_private_key', 'client_certificate'] as const;

const statements = message({ commands: [1, texts] });

/** What a database plugin serves. Its failures are gRPC statuses. */
export const DATABASE = service('dbplugin.v5.Database', {
  /** The response has the configuration to store, with its secrets. */
  Initialize: [message({ config: [1, jsonObject], verify: [2, flag] }), message({ config: [1, jsonObject] })],
  NewUser: [
    message({
      names: [1, message({ displayName: [1, text], roleName: [2, text] })],
      password: [2, text],
      expiresMs: [3, timestampMs],
      statements: [4, statements],
      rollbackStatements: [5, statements],
      credentialType: [6, integer],
      publicKey: [7, bytes],
      subject: [8, text],
    }),
    message({ username: [1, text] }),
  ],
  UpdateUser: [
    message({
      username: [1, text],
      password: [2, message({ password: [1, text], statements: [2, statements] })],
      expiration: [3, message({ expiresMs: [1, timestampMs], statements: [2, statements] })],
      publicKey: [4, message({ key: [1, bytes], statements: [2, statements] })],
      credentialType: [5, integer],
      selfManagedPassword: [6, text],
    }),
    nothing,
  ],
  DeleteUser: [message({ username: [1, text], statements: [2, statements] }), nothing],
  Type: [nothing, message({ type: [1, text] })],
  Close: [nothing, nothing],
});
