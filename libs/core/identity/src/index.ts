export * from './identity-engine.ts';
export * from './identity-service.ts';
export * from './identity.part.ts';
export { entitiesByAlias, entityAliases, entityByName, entityOfToken } from './entities.ts';
export { entityKey, wasDisabledKey } from './records.ts';
export { groupKey } from './group/records.ts';
export * from './lost-writes.ts';
export * from './clients/clients.part.ts';
export type * from './clients/client-directory.ts';
