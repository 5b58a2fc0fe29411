export * from './syslog.audit.ts';
export * from './syslog.module.ts';
