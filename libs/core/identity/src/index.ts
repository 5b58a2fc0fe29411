export * from './identity-engine.ts';
export * from './identity-service.ts';
export * from './identity.part.ts';
export { entitiesByAlias } from './entities.ts';
export * from './lost-writes.ts';
