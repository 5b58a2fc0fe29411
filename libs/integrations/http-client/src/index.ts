export { httpClient } from './http-client.ts';
export { queryOfNextPage } from './next-page.ts';
export { outsideAgent } from './outside-agents.ts';
export { NoPublicAddress, lookupPublic } from './public-addresses.ts';
export { readBody } from '@coffer/outbound';
export type { HttpAnswer, HttpClient, HttpClientOptions, HttpRequest } from './http-client.ts';
export { membersIn, readJson, readJsonList } from './read-json.ts';
export { refusalCode } from './refusal-code.ts';
