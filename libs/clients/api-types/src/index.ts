export type { ErrorDetail, WarningDetail } from './details.ts';
export type { Data, KeyInfo, Responses } from './responses.ts';
