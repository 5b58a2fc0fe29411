export * from './destination-fields.ts';
