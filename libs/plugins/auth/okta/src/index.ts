export * from './okta.engine.ts';
export * from './okta.module.ts';
