// The state of a command that a form or a button starts.

import { signal } from '@preact/signals';
import { useMemo } from 'preact/hooks';

/**
 * createAction runs one task at a time. `run` ignores a call while a task is running, such as the second half of a
 * double tap. It returns the task's result, or undefined after a failure, which `error` then describes.
 */
export function createAction(fallbackError = '') {
  const busy = signal(false);
  const error = signal('');
  async function run<T>(task: () => T | Promise<T>): Promise<T | undefined> {
    if (busy.peek()) return;
    busy.value = true;
    error.value = '';
    try {
      return await task();
    } catch (failure) {
      error.value = (failure as Error).message || fallbackError;
    } finally {
      busy.value = false;
    }
  }
  return { busy, error, run };
}

/** useAction returns a component's action. `handler` turns a task into an event handler, such as a form's onSubmit. */
export function useAction(fallbackError?: string) {
  const { busy, error, run } = useMemo(() => createAction(fallbackError), []);
  const handler = (task: () => unknown) => (event?: Event) => {
    event?.preventDefault();
    return run(task);
  };
  return { busy: busy.value, error: error.value, run, handler };
}
