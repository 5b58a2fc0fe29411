export * from './rabbitmq.engine.ts';
export * from './rabbitmq.module.ts';
