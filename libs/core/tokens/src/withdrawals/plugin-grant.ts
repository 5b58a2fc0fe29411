import type { GrantName, TokenEntry } from '@coffer/core-api';
import { grantOfLogin } from '@coffer/sdk';
import type { JsonObject } from '@coffer/sdk';

/** What a token keeps of an external plugin's login, also if it was imported. */
interface PluginLogin {
  readonly auth?: { readonly internalData?: unknown };
}

/** The plugin chooses this text, so it may be anything. */
function membersIn(internalData: string): JsonObject {
  try {
    const parsed: unknown = JSON.parse(internalData);
    return typeof parsed === 'object' && parsed !== null ? (parsed as JsonObject) : {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

/**
 * Returns the role or user of an external plugin's login, and undefined for any other token.
 * A role takes precedence wherever it is named: a user beside it belongs to a provider, not to the plugin.
 */
export function grantOfPluginLogin(token: Pick<TokenEntry, 'internal' | 'metadata'>): GrantName | undefined {
  const internalData = (token.internal as PluginLogin | undefined)?.auth?.internalData;
  if (typeof internalData !== 'string') return undefined;
  const members = membersIn(internalData);
  const inInternal = grantOfLogin({ internal: members, metadata: { username: members.user } });
  const inMetadata = grantOfLogin({ metadata: token.metadata });
  if (inInternal?.type === 'role') return inInternal;
  return inMetadata ?? inInternal;
}
