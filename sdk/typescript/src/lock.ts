/** withLock runs `task` under a Web Lock, which excludes other tabs. Without Web Locks, it just runs the task. */
export const withLock = async <T>(name: string, task: () => Promise<T>): Promise<T> =>
  globalThis.navigator?.locks?.request(name, task) ?? task();

/** serialQueue returns a function that runs tasks one at a time, in order. */
export function serialQueue(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => (last = last.then(task, task));
}
