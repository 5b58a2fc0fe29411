import type { ApiResponse } from '@coffer/api-client';
import { pathOf } from './forward.ts';
import type { CachedAnswer } from './lease-cache.ts';
import { parsedAnswer } from './parsed-answer.ts';

/** A namespace may stand before it. */
const SHOWS_TOKEN = /(^|\/)auth\/token\/(lookup|renew)(-self)?\/?$/;

/** Whether the answer to a request names the token that it is about. */
export const showsToken = (url: string): boolean => SHOWS_TOKEN.test(pathOf(url));

/** An answer without a token and its accessor: programs beside the agent use its token, and are not to take it away. */
export function withoutToken(answer: CachedAnswer, token: string): CachedAnswer {
  const response = parsedAnswer(answer.body);
  const hidden = response && hiddenIn(response, token);
  if (!hidden) return answer;
  const body = Buffer.from(`${JSON.stringify(hidden)}\n`);
  return { ...answer, headers: { ...answer.headers, 'content-length': String(body.length) }, body };
}

function hiddenIn(response: ApiResponse, token: string): object | undefined {
  // OpenBao names it in the help of these paths.
  if ('id' in response && response.id === token) return { ...response, id: undefined };
  const { data, auth } = response;
  if (data?.id === token) return { ...response, data: { ...data, id: undefined, accessor: undefined } };
  if (auth?.client_token === token) return { ...response, auth: { ...auth, client_token: '', accessor: '' } };
  return undefined;
}
