import { Observable } from './observable.ts';
import type { OwnRequest } from './own-requests.ts';

export interface Confirmation {
  readonly title: string;
  readonly action: string;
  readonly text: string;
  readonly takesAway?: boolean;
  readonly offersSnapshot?: boolean;
}

export interface MfaDemand {
  readonly methods: readonly { readonly name: string; readonly type: string }[];
  /** Why the last codes were rejected. */
  readonly failure?: string;
}

/** What a request needs from the user. `subject` names the request. */
export type Prompt = { readonly subject: string } & (
  | ({ readonly kind: 'confirm' } & Confirmation)
  | ({ readonly kind: 'mfa' } & MfaDemand)
  | { readonly kind: 'request'; readonly approvers: string; readonly isRead: boolean }
  | { readonly kind: 'pending'; readonly request: OwnRequest }
);

export type OpenPrompt = Prompt & {
  readonly id: number;
  /** Closes it. Without a value, the user has cancelled. Only the first call counts. */
  readonly settle: (value?: string) => void;
};

/** The shell shows them, the last one in front. */
export const prompts = new Observable<readonly OpenPrompt[]>([]);

let lastId = 0;

/** @returns what the user entered or chose; undefined if they cancelled, or if nobody is signed in */
export function promptUser(prompt: Prompt): Promise<string | undefined> {
  if (!prompts.isObserved) return Promise.resolve(undefined);
  const id = ++lastId;
  return new Promise((resolve) => {
    const settle = (value?: string): void => {
      prompts.set(prompts.get().filter((other) => other.id !== id));
      resolve(value);
    };
    prompts.set([...prompts.get(), { ...prompt, id, settle }]);
  });
}
