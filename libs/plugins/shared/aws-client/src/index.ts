export { createAccessKey, deleteAccessKey, removeStrayKeys, replaceAccessKey, replaceOwnKey } from './access-keys.ts';
export type { AccessKey, BegunKey, IamAsker } from './access-keys.ts';
export { askAws, awsEndpoint } from './ask-aws.ts';
export type { AskOptions } from './ask-aws.ts';
export { isMissing } from './aws-error.ts';
export { awsClientConfig } from './client-config.ts';
export type { ClientAccess } from './client-config.ts';
export { assumeRole, awsSettings, checkFederation, stsClient } from './settings.ts';
export type { AwsAccess, AwsSettings, MountAccess } from './settings.ts';
