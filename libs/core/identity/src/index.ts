export * from './identity-engine.ts';
export * from './identity-service.ts';
export * from './identity.part.ts';
export * from './lost-writes.ts';
