/** Ends the key of a record: no other key begins with it, so a transaction can look whether it is there. */
const END = '=';
/** In the place of an empty part between slashes, which a path of HTTP cannot have. */
const EMPTY = '%';

/** A leading dot is encoded, too: `.` and `..` mean something else in a path. */
const encodePart = (part: string): string => encodeURIComponent(part.toWellFormed()).replace(/^\./, '%2E');

/** What the keys of all records begin with whose names begin with a text. */
export function prefixOf(beginning: string): string {
  const parts = beginning.split('/');
  const last = parts.pop() ?? '';
  return parts.map((part) => `${encodePart(part) || EMPTY}/`).join('') + encodePart(last);
}

/** The key of a record: printable, whatever its name is, and a name that is usual stays as it is. */
export function keyOf(name: string): string {
  const key = prefixOf(name);
  return (name === '' || name.endsWith('/') ? key + EMPTY : key) + END;
}

/** The name behind a key, or of a folder with its slash; undefined: no node wrote it. */
export function nameOf(key: string): string | undefined {
  const [text, isFolder] = key.endsWith('/') ? [key.slice(0, -1), true] : [key.slice(0, -END.length), false];
  if (!isFolder && !key.endsWith(END)) return undefined;
  const parts = text.split('/').map((part) => (part === EMPTY ? '' : part));
  try {
    const name = parts.map(decodeURIComponent).join('/');
    return isFolder ? `${name}/` : name;
  } catch (error) {
    if (error instanceof URIError) return undefined;
    throw error;
  }
}
