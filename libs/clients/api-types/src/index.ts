export type { Data, KeyInfo, Responses } from './responses.ts';
