import { say } from './said.tsx';

/**
 * Puts a text on the clipboard and says so.
 *
 * @param what the name of it, never the text itself
 */
export async function copy(text: string, what: string): Promise<boolean> {
  // Browsers have no clipboard for pages that came without TLS.
  const clipboard = navigator.clipboard as Clipboard | undefined;
  try {
    if (!clipboard) throw new Error('no clipboard');
    await clipboard.writeText(text);
    say(`Copied ${what}.`);
    return true;
  } catch {
    say('Not copied: the browser allows clipboard access only over HTTPS.');
    return false;
  }
}
