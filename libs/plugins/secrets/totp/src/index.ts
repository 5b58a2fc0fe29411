export * from './totp.engine.ts';
export * from './totp.module.ts';
