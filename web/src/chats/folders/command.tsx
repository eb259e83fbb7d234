import { useSignal } from '@preact/signals';
import { connected, type KithError, type Method, type Request } from '../../api/socket.ts';
import { enqueue } from '../../store/outbox.ts';
import { folderList } from './state.ts';
import { strings } from './strings.ts';

/**
 * useFolderCommand sends one command at a time, and only while connected. `run` reports whether it
 * succeeded, and `notice` shows why not.
 */
export function useFolderCommand() {
  const busy = useSignal(false);
  const error = useSignal('');
  async function run<M extends Method>(method: M, request: Omit<Request<M>, 'request_id'>) {
    if (busy.value || !connected.value) return false;
    busy.value = true;
    error.value = '';
    try {
      await enqueue(method, request);
      folderList.refresh(); // The refetch after FoldersChanged is throttled.
    } catch (e) {
      error.value = (e as KithError).message;
    }
    busy.value = false;
    return !error.value;
  }
  const message = connected.value ? error.value : strings.offline;
  return {
    run,
    notice: message && (
      <p class="small pad" role="alert">
        {message}
      </p>
    ),
  };
}
