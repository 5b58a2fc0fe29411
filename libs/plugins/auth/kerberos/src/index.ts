export * from './kerberos.engine.ts';
export * from './kerberos.module.ts';
