import { askData } from '../api/ask.ts';
import { pageUrl } from '../api/namespace.ts';

/** Opens the overview of a namespace. @throws ApiError if it is locked or does not exist */
export async function switchNamespace(path: string): Promise<void> {
  await askData('GET sys/internal/ui/mounts', {}, { namespace: path });
  location.assign(pageUrl(path));
}
