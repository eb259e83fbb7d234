// Runs the engine's work one job at a time, because ratchets and chat state must not change concurrently.

export const second = 1000;
export const minute = 60 * second;
export const hour = 60 * minute;
export const day = 24 * hour;

/** backoff returns the delay after a number of attempts. It doubles from `first` up to `longest`. */
export const backoff = (attempts: number, { first, longest }: { first: number; longest: number }) =>
  Math.min(first * 2 ** attempts, longest);

const retryDelay = { first: second / 2, longest: minute };

/** maxDelay keeps delays within the range of setTimeout. Jobs check what is due when they run. */
const maxDelay = day;

type Work<T = unknown> = () => Promise<T>;

interface Scheduled {
  work: Work;
  due: number;
  failures: number;
  timer?: ReturnType<typeof setTimeout>;
}

export class Jobs {
  #tail: Promise<unknown> = Promise.resolve();
  readonly #scheduled = new Map<string, Scheduled>();
  readonly #after: Work;
  readonly #failed: (error: unknown) => void;

  /** `after` runs at the end of every job, even one that fails. `failed` observes all errors. */
  constructor(after: Work, failed: (error: unknown) => void) {
    this.#after = after;
    this.#failed = failed;
  }

  /** run runs work after all earlier jobs. Calling it from inside a job and awaiting it would deadlock. */
  run<T>(work: Work<T>): Promise<T> {
    const result = this.#tail.then(work).finally(this.#after);
    this.#tail = result.catch(this.#failed);
    return result;
  }

  /**
   * schedule runs work after a delay, and retries it with backoff until it succeeds. Jobs with the same key
   * are coalesced: the latest work runs at the earliest time.
   */
  schedule(key: string, work: Work, delay = 0, failures = 0) {
    const due = Date.now() + Math.min(Math.max(0, delay), maxDelay); // setTimeout wraps both extremes around.
    const earlier = this.#scheduled.get(key);
    if (earlier) earlier.work = work;
    if (earlier && (earlier.due <= due || !earlier.timer)) return;
    clearTimeout(earlier?.timer);
    const job: Scheduled = { work, due, failures: Math.max(failures, earlier?.failures ?? 0) };
    job.timer = setTimeout(() => this.#start(key, job), due - Date.now());
    this.#scheduled.set(key, job);
  }

  /** retryNow ends the backoff of all failed jobs. */
  retryNow() {
    for (const [key, job] of this.#scheduled) if (job.failures) this.schedule(key, job.work);
  }

  #start(key: string, job: Scheduled) {
    job.timer = undefined;
    this.run(() => {
      this.#scheduled.delete(key);
      return job.work();
    }).catch(() => {
      const { work } = this.#scheduled.get(key) ?? job;
      this.schedule(key, work, backoff(job.failures, retryDelay), job.failures + 1);
    });
  }
}
