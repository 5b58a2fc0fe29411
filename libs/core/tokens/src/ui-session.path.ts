import type { TokenEntry } from '@coffer/core-api';
import { coreContext, requireAccess } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { loopShare } from '@coffer/kernel';
import { RequestError, returns, schema } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import { callerOf } from './engine/caller.ts';
import type { TokenService } from './token-service.ts';
import type { Dependent } from './ui-sessions.ts';

const LISTED_MAX = 100;

const sessionResponse = returns.data({
  expire_time: schema.string('When the token or the first of its ancestors expires.').nullable(),
  dependents: schema.array('The leases and service tokens that are revoked with the token.', {
    type: schema.enum('The type of credential.', ['lease', 'token']),
    name: schema.string('The path of a lease, or the display name of a token.'),
    namespace_path: schema.string('Its namespace, with a slash at the end. Empty for the root namespace.'),
    expire_time: schema.string('When it expires.').nullable(),
    lease_id: schema.string('The ID of a renewable lease.').optional(),
  }),
  truncated: schema.bool('Whether there are more than the 100 listed.'),
});

const timeOf = (ms: number): string | null => (ms > 0 && ms < Infinity ? new Date(ms).toISOString() : null);

async function effectiveExpiryMs(tokens: TokenService, token: TokenEntry): Promise<number> {
  let expiresMs = Infinity;
  let entry: TokenEntry | undefined = token;
  while (entry) {
    expiresMs = Math.min(expiresMs, entry.expiresMs || Infinity);
    await loopShare();
    entry = entry.parent === '' ? undefined : await tokens.bySaltedId(entry.parent);
  }
  return expiresMs;
}

async function read(tokens: TokenService, context: RequestContext): Promise<ResponseOf<typeof sessionResponse>> {
  const token = callerOf(context);
  const { namespace } = context.request;
  requireAccess(coreContext(context), { namespace, path: 'auth/token/lookup-self', operation: 'read' });
  const untilMs = await effectiveExpiryMs(tokens, token);
  const found: Dependent[] = [];
  for await (const dependent of tokens.uiSessions.dependents(token.saltedId, untilMs))
    if (found.push(dependent) > LISTED_MAX) break;
  return {
    data: {
      expire_time: timeOf(untilMs),
      dependents: found.slice(0, LISTED_MAX).map(({ type, name, namespacePath, expiresMs, leaseId }) => ({
        type,
        name,
        namespace_path: namespacePath,
        expire_time: timeOf(expiresMs),
        ...(leaseId === undefined ? {} : { lease_id: leaseId }),
      })),
      truncated: found.length > LISTED_MAX,
    },
  };
}

/** No policy applies: a session must end whatever its token may do. */
function sessionToken(context: RequestContext): TokenEntry {
  if (!context.request.isSessionUpdate) throw new RequestError('permission-denied');
  return callerOf(context);
}

/** `sys/internal/ui/session`. */
export const uiSessionPath: PathDeclaration<TokenService> = defineCorePath('internal/ui/session', {
  fields: {},
  help: {
    synopsis: 'The web UI session of the calling token.',
    description: 'Reading requires read on auth/token/lookup-self. Only the server itself updates and deletes it.',
  },
  unauthenticated: true,
  optionalToken: true,
  keepsUseCount: true,
  neverWrapped: true,
  rootNamespaceOnly: false,
  harmless: true,
  read: {
    summary: 'List the credentials that depend on the token',
    response: sessionResponse,
    handler: (tokens: TokenService, _fields, context) => read(tokens, context),
  },
  update: {
    summary: 'Start or extend the session',
    effect: 'ordinary',
    response: returns.empty,
    handler: async (tokens: TokenService, _fields, context): Promise<undefined> => {
      await tokens.uiSessions.extend(coreContext(context).transaction, sessionToken(context));
    },
  },
  delete: {
    summary: 'End the session',
    response: returns.empty,
    handler: async (tokens: TokenService, _fields, context): Promise<undefined> => {
      await tokens.uiSessions.end(coreContext(context).transaction, sessionToken(context));
    },
  },
});
