/**
 * Where Coffer and Vault differ. Each is a switch of the model, with words of the row in docs/reference/compatibility.md
 * that gives the reason. With all switches on, the model is Vault's.
 */
export const DIFFERENCES = {
  listUnderDeny: 'Vault lists `kv/team` despite a `deny` on `kv/team/*`',
  otherPaths: 'a rule covers only the path that it names',
  numbers: 'a number matches that number',
  loneStar: '`"*"` matches any string',
  deniedSpellings: 'also in nested lists, and as another JSON type',
  allowedItems: 'must be listed as a whole',
  zeroWrappingTtl: 'does not meet `max_wrapping_ttl`',
  templateValues: 'the rule grants nothing, but still restricts',
  createdTokens: 'can do no more than its creator',
};

/** @typedef {Partial<Record<keyof DIFFERENCES, boolean>>} AsVault */
