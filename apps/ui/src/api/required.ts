/** A field that the API declares as optional, but returns for this request. @throws Error if it is absent */
export function required<T, K extends keyof T & string>(response: T, name: K): NonNullable<T[K]> {
  const value = response[name];
  if (value === undefined || value === null) throw new Error(`The response has no ${name}`);
  return value;
}
