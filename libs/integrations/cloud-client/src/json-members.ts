import type { JsonObject } from './cloud-client.ts';

/** A member of a response or a claim, as text. Empty if it is missing or of another type. */
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** The same for an object. */
export const objectOf = (value: unknown): JsonObject =>
  typeof value === 'object' && value !== null ? (value as JsonObject) : {};

/** The same for a list. */
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
