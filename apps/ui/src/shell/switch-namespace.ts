import { askData } from '../api/ask.ts';
import { pageUrl } from '../api/namespace.ts';

/** Opens the overview of a namespace. @throws ApiError if it is locked or does not exist */
export async function switchNamespace(path: string): Promise<void> {
  await askData('GET sys/internal/ui/mounts', {}, { namespace: path });
  // The action that calls this ends first, so that its form is no draft.
  setTimeout(() => location.assign(pageUrl(path)));
}
