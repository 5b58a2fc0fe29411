export * from './passkey.engine.ts';
export * from './passkey.module.ts';
