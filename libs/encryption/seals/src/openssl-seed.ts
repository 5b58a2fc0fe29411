/**
 * Mixes bytes into the generator of OpenSSL, which makes the RSA and elliptic keys of all threads. They are additional
 * input beside fresh bytes of the system (NIST SP 800-90A), so that even known ones weaken nothing. The generator of
 * each thread takes a new seed before its next use (`EVP_RAND(7)`, "Reseeding").
 *
 * @throws Error where Node does not export `RAND_add`; its own interface has nothing for this
 */
export async function seedOpenSsl(bytes: Uint8Array): Promise<void> {
  const { default: koffi } = await import('koffi');
  // They are credited with no entropy: the system's must be enough alone.
  koffi.load(null).func('void RAND_add(const uint8_t *, int, double)')(bytes, bytes.length, 0);
}
