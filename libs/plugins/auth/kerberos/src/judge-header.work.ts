import { offLoopWork } from '@coffer/sdk';
import { acceptTicket } from './accept-ticket.ts';
import type { Principal } from './accept-ticket.ts';
import { entriesOf } from './config.ts';
import type { ServiceConfig } from './config.ts';
import { KerberosError } from './kerberos-error.ts';
import { requestOfHeader } from './negotiate-token.ts';

/** What a header proves, or why it proves nothing. */
export type Judgement = { readonly principal: Principal } | { readonly refusal: string };

/** Opens what strangers send, whose keys take some 300 µs to derive. @param header `Authorization` */
export function judgeHeader(
  header: string,
  config: ServiceConfig,
  client: { readonly nowMs: number; readonly remoteAddress: string },
): Judgement {
  try {
    const message = requestOfHeader(header);
    if (!message) return { refusal: 'authentication required' };
    return { principal: acceptTicket(message, { entries: entriesOf(config), ...client }) };
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    return { refusal: error.message };
  }
}

export const judgingHeader = offLoopWork(import.meta.url, judgeHeader);
