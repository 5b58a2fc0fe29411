export * from './namespaces.part.ts';
export * from './namespace-service.ts';
export * from './node-namespaces.ts';
export * from './record-kinds.ts';
