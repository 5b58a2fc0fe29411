import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { readBody } from '@coffer/http-client';
import { NodeHttpHandler } from '@smithy/node-http-handler';

/** Far more than AWS says of users, keys and sessions. */
const ANSWER_BYTES_MAX = 1024 * 1024;

/** Clients may name the host, and AWS's libraries keep all of an answer in memory: one without end is left. */
export class BoundedHandler extends NodeHttpHandler {
  override async handle(...request: Parameters<NodeHttpHandler['handle']>): ReturnType<NodeHttpHandler['handle']> {
    const answer = await super.handle(...request);
    const { response } = answer;
    const body = await readBody(response.body as IncomingMessage, ANSWER_BYTES_MAX);
    if (response.statusCode < 300 && !answersAction(request[0].body, body))
      throw new Error(`the answer with status ${String(response.statusCode)} is not that of AWS`);
    response.body = Readable.from([body]);
    return answer;
  }
}

/**
 * IAM, STS and EC2 name the action in their answer. AWS's libraries take any page for a success without content: a key
 * that is empty, a user that is removed.
 */
function answersAction(sent: unknown, body: Uint8Array): boolean {
  const action = typeof sent === 'string' ? /^Action=(\w+)&/.exec(sent)?.[1] : undefined;
  return action === undefined || Buffer.from(body).includes(`<${action}Response`);
}
