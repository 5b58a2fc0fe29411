export { AwsEndpoints } from './aws-endpoints.ts';
export { AzureCloud } from './azure-cloud.ts';
export { GoogleCloud } from './google-cloud.ts';
export { LaggingIam } from './lagging-iam.ts';
export { SoftHsm } from './soft-hsm.ts';
