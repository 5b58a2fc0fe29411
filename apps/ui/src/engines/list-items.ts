/** Lists whose items often contain commas: parts of a certificate's subject, header values and Consul identities. */
const WITH_COMMAS =
  /^(ou|organization|locality|province|street_address|allowed_organization(s|al_units)|values|service_identities)$/;
const DISTINGUISHED_NAME = /^(cn|ou|o|dc|uid)=/i;

/** Whether a comma separates the items of this list field, as a line break does. */
export const splitsAtCommas = (name: string): boolean => !WITH_COMMAS.test(name);

/** The items typed into a list field. A line that is a DN or one of the `stored` items is never split. */
export const listItems = (name: string, text: string, stored: readonly string[] = []): readonly string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .flatMap((line) =>
      splitsAtCommas(name) && !DISTINGUISHED_NAME.test(line) && !stored.includes(line) ? line.split(',') : line,
    )
    .map((item) => item.trim())
    .filter(Boolean);
