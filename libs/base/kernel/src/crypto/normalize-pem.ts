const BEGIN = /^-----BEGIN (?!PGP )[A-Z0-9 ]+-----$/;

/**
 * PEM as OpenSSL reads it: without the blank lines and indentation that mail programs, YAML and copying add inside a
 * block, and with LF line ends. OpenSSL takes a blank line for the end of a header, and then finds no key. Text that
 * holds no PEM comes back as it is.
 */
export function normalizePem(text: string): string {
  if (!text.includes('-----BEGIN ')) return text;
  const lines: string[] = [];
  let isInside = false;
  for (const line of text.split(/\r\n?|\n/)) {
    const trimmed = line.trim();
    isInside ||= BEGIN.test(trimmed);
    if (!isInside) lines.push(line);
    else if (trimmed !== '') {
      // The headers of an encrypted key do end with a blank line.
      if (lines.at(-1)?.startsWith('DEK-Info:')) lines.push('');
      lines.push(trimmed);
    }
    if (trimmed.startsWith('-----END ')) isInside = false;
  }
  return lines.join('\n');
}
