/** What a host serves to each mount of a plugin, on a socket of the mount's own. */
import { bytes, flag, integer, message, repeated, text } from '@coffer/protobuf';
import { wrapInfo } from './backend-service.ts';
import { jsonObject, nothing, seconds, texts } from './common-types.ts';
import { entity, group } from './identity-messages.ts';
import { service } from './rpc.ts';

const entry = message({ key: [1, text], value: [2, bytes] });
const byKey = message({ key: [1, text] });
const written = message({ error: [1, text] });
const listed = message({ keys: [1, texts], error: [2, text] });

export const STORAGE = service('pb.Storage', {
  Get: [byKey, message({ entry: [1, entry], error: [2, text] })],
  Put: [message({ entry: [1, entry] }), written],
  Delete: [byKey, written],
  List: [message({ prefix: [1, text] }), listed],
  /** OpenBao's SDK only, as the next. */
  ListPage: [message({ prefix: [1, text], after: [2, text], limit: [3, integer] }), listed],
  IsTransactional: [nothing, message({ transactional: [1, flag] })],
});

const ttl = message({ ttlSeconds: [1, seconds] });
const yesOrNo = message({ value: [1, flag] });
const byEntity = message({ entityId: [1, text] });

export const SYSTEM_VIEW = service('pb.SystemView', {
  DefaultLeaseTTL: [nothing, ttl],
  MaxLeaseTTL: [nothing, ttl],
  Tainted: [nothing, yesOrNo],
  CachingDisabled: [nothing, yesOrNo],
  MlockEnabled: [nothing, yesOrNo],
  LocalMount: [nothing, yesOrNo],
  /** A bit set. */
  ReplicationState: [nothing, message({ state: [1, integer] })],
  ResponseWrapData: [
    message({ data: [1, text], ttlSeconds: [2, seconds], jwt: [3, flag] }),
    message({ wrapInfo: [1, wrapInfo], error: [2, text] }),
  ],
  EntityInfo: [byEntity, message({ entity: [1, entity], error: [2, text] })],
  GroupsForEntity: [byEntity, message({ groups: [1, repeated(group)], error: [2, text] })],
  PluginEnv: [nothing, message({ environment: [1, message({ vaultVersion: [1, text] })], error: [2, text] })],
  GeneratePasswordFromPolicy: [message({ policyName: [1, text] }), message({ password: [1, text] })],
  ClusterInfo: [nothing, message({ name: [1, text], id: [2, text], error: [3, text] })],
  GenerateIdentityToken: [
    message({ audience: [1, text], ttlSeconds: [2, integer] }),
    message({ token: [1, text], ttlSeconds: [2, integer] }),
  ],
  // Coffer rejects scheduled rotation, so the fields of these are not declared.
  GetRotationInformation: [nothing, nothing],
  RegisterRotationJob: [nothing, nothing],
  RegisterRotationJobWithResponse: [nothing, nothing],
  DeregisterRotationJob: [nothing, nothing],
});

export const EVENTS = service('pb.Events', {
  SendEvent: [message({ type: [1, text], event: [2, message({ id: [1, text], metadata: [2, jsonObject] })] }), nothing],
});

export const OBSERVATIONS = service('pb.Observations', { RecordObservation: [nothing, nothing] });
