export * from './ssh.engine.ts';
export * from './ssh.module.ts';
