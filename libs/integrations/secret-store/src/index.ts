export * from './destination-fields.ts';
export type * from './readable-store.ts';
