export * from './ldap.engine.ts';
export * from './ldap.module.ts';
