/** What a secrets engine or auth method serves. `data` and `internalData` are JSON text, and never empty. */
import { bytes, flag, integer, map, message, repeated, text, timestampMs } from '@coffer/protobuf';
import { nothing, seconds, textMap, texts } from './common-types.ts';
import { alias } from './identity-messages.ts';
import { service } from './rpc.ts';

export const BACKEND_TYPES = { secret: 1, auth: 2 } as const;

/** By their numbers on the wire. */
export const TOKEN_TYPES = ['default', 'service', 'batch', 'default-service', 'default-batch'] as const;

export const ERROR_TYPES = {
  unknown: 0,
  user: 1,
  internal: 2,
  /** `status` has the HTTP status. */
  coded: 3,
  badRequest: 4,
  unsupportedOperation: 5,
  unsupportedPath: 6,
  invalidRequest: 7,
  permissionDenied: 8,
  authorizationPending: 9,
  unrecoverable: 10,
} as const;

export const pluginError = message({ type: [1, integer], message: [2, text], status: [3, integer] });

const headers = map(message({ values: [1, texts] }));

/** A plugin rejects one without `issuedMs`. */
const leaseOptions = message({
  ttlSeconds: [1, seconds],
  renewable: [2, flag],
  incrementSeconds: [3, seconds],
  issuedMs: [4, timestampMs],
  maxTtlSeconds: [5, seconds],
});

export const secret = message({ lease: [1, leaseOptions], internalData: [2, text], leaseId: [3, text] });

export const auth = message({
  lease: [1, leaseOptions],
  internalData: [2, text],
  displayName: [3, text],
  policies: [4, texts],
  metadata: [5, textMap],
  accessor: [7, text],
  periodSeconds: [8, seconds],
  numUses: [9, integer],
  entityId: [10, text],
  alias: [11, alias],
  groupAliases: [12, repeated(alias)],
  boundCidrs: [13, texts],
  tokenPolicies: [14, texts],
  explicitMaxTtlSeconds: [16, seconds],
  tokenType: [17, integer],
  noDefaultPolicy: [18, flag],
});

const tlsState = message({
  handshakeComplete: [2, flag],
  peerChain: [8, message({ certificates: [1, repeated(message({ der: [1, bytes] }))] })],
});

export const request = message({
  id: [1, text],
  operation: [3, text],
  path: [4, text],
  data: [5, text],
  secret: [6, secret],
  auth: [7, auth],
  headers: [8, headers],
  clientToken: [9, text],
  clientTokenAccessor: [10, text],
  displayName: [11, text],
  mountPoint: [12, text],
  mountType: [13, text],
  mountAccessor: [14, text],
  wrapping: [15, message({ ttlSeconds: [1, seconds], format: [2, text] })],
  clientTokenRemainingUses: [16, integer],
  entityId: [17, text],
  unauthenticated: [19, flag],
  connection: [20, message({ remoteAddress: [1, text], tls: [2, tlsState], remotePort: [3, integer] })],
});

export const wrapInfo = message({
  ttlSeconds: [1, seconds],
  token: [2, text],
  accessor: [3, text],
  createdMs: [4, timestampMs],
  format: [7, text],
  creationPath: [8, text],
});

export const response = message({
  secret: [1, secret],
  auth: [2, auth],
  data: [3, text],
  redirect: [4, text],
  warnings: [5, texts],
  wrapInfo: [6, wrapInfo],
  headers: [7, headers],
});

export const handled = message({ response: [1, response], error: [2, pluginError] });

const requestArguments = message({ request: [2, request] });

export const BACKEND = service('pb.Backend', {
  /** @see BROKER for `brokerId` */
  Setup: [
    message({ brokerId: [1, integer], config: [2, textMap], backendUuid: [3, text] }),
    message({ error: [1, text] }),
  ],
  Type: [nothing, message({ type: [1, integer] })],
  SpecialPaths: [nothing, message({ paths: [1, message({ root: [1, texts], unauthenticated: [2, texts] })] })],
  Initialize: [nothing, message({ error: [1, pluginError] })],
  HandleExistenceCheck: [
    requestArguments,
    message({ checkFound: [1, flag], exists: [2, flag], error: [3, pluginError] }),
  ],
  HandleRequest: [requestArguments, handled],
  InvalidateKey: [message({ key: [1, text] }), nothing],
  Cleanup: [nothing, nothing],
});
