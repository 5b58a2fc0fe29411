import { flag, message, repeated, text } from '@coffer/protobuf';
import { textMap } from './common-types.ts';

export const alias = message({
  mountType: [1, text],
  mountAccessor: [2, text],
  name: [3, text],
  metadata: [4, textMap],
  id: [5, text],
  namespaceId: [6, text],
  customMetadata: [7, textMap],
});

export const entity = message({
  id: [1, text],
  name: [2, text],
  aliases: [3, repeated(alias)],
  metadata: [4, textMap],
  disabled: [5, flag],
  namespaceId: [6, text],
});

export const group = message({ id: [1, text], name: [2, text], metadata: [3, textMap], namespaceId: [4, text] });
