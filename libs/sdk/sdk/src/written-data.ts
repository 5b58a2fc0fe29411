import type { Response } from './response.ts';

/** @deprecated Returns `data` and ignores the JSON: a response is always serialized from the data that is audited. */
export const withJson: <T extends NonNullable<Response['data']>>(data: T, json: string) => T = (data) => data;

/** @deprecated Use `JSON.stringify`. */
export const dataJson = (data: NonNullable<Response['data']>): string => JSON.stringify(data);
