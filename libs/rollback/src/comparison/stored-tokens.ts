import type { TokenReader } from '@coffer/core-api';
import { tokenRecords } from '@coffer/core-tokens';

export const readToken: TokenReader = (state, saltedId) =>
  state.getParsed(tokenRecords.tokenKey(saltedId), tokenRecords.parseToken);
