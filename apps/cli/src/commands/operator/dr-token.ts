import type { FlagSpec, FlagValues } from '../../flags.ts';

export const drTokenFlag: FlagSpec = {
  name: 'dr-token',
  kind: 'text',
  value: 'string',
  help: 'DR operation token that authorizes the request on a DR secondary.',
};

/** For the body of a write. */
export function drTokenField(flags: FlagValues): { readonly dr_operation_token?: string } {
  const token = flags.text(drTokenFlag.name);
  return token ? { dr_operation_token: token } : {};
}

/** For a read, which has no body. */
export function drTokenHeader(flags: FlagValues): { readonly token?: string } {
  const token = flags.text(drTokenFlag.name);
  return token ? { token } : {};
}
