import type { ApiRequest, ResponseCode } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import type { FlagSpec } from '../flags.ts';
import { ACCESS_MAY_REMAIN, waitsForResult } from '../unfinished-work.ts';

export const syncFlag: FlagSpec = {
  name: 'sync',
  kind: 'bool',
  help: 'Wait until the credentials are gone, and fail if one remains. The default is true; false only queues them.',
};

/** @throws CommandError also if the server cannot confirm that the access has ended, unless `-sync` is false */
export async function sendRevocation(
  { client, flags }: CommandContext,
  failed: string,
  request: ApiRequest,
): Promise<void> {
  const codes: ResponseCode[] = [];
  await withErrorPrefix(failed, client.send({ ...request, onWarningCodes: (received) => codes.push(...received) }));
  if (codes.includes('access-may-remain') && waitsForResult(flags))
    throw new CommandError(`${failed}: ${ACCESS_MAY_REMAIN}`);
}
