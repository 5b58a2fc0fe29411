export { secretAccount, secretUse } from './account-use.ts';
export { BaseAzureMount } from './base-mount.ts';
export { deleteRootConfig, describeRootConfig, rootConfigFields, writeRootConfig } from './config-writes.ts';
export { DEFAULT_ROOT_CONFIG, cloudOf } from './config.ts';
export type { Config as RootConfig } from './config.ts';
export { addingSecret, rootRotation, rotateRootPath, switchingSecret } from './rotate-root.path.ts';
export { renewingSecret, scheduleRenewal } from './secret-renewal.ts';
