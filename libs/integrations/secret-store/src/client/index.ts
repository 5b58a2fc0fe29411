export * from './errors.ts';
export * from './network-rules.ts';
export * from './store-client.ts';
export * from './tags.ts';
export * from './validation.ts';
