export { ParameterError, takeClientParameters } from './client-parameters.ts';
export type { ClientParameters, SessionKind } from './client-parameters.ts';
export { restrictAuthentication } from './restrict-authentication.ts';
