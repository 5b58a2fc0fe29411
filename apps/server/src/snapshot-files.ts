export * from '@coffer/node/snapshot-files';
export { keyNameOf } from '@coffer/seals';
