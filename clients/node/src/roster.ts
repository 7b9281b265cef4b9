// Which version of the settings counts, and which of its URLs (docs/internals/CLIENT.md, "A replaced file").

import type { Signal } from './abort';
import { Endpoint } from './endpoint';
import { type Identity, NONE, objection, originOf } from './identity';
import { SharedTurn } from './reconnects';
import type { Settings, Version } from './settings';
import { SECOND, now, within } from './time';

const RELOAD_INTERVAL = 10; // between two looks at the files while requests succeed
const CHECK_TIMEOUT = 3 * SECOND;
const CHECK_INTERVAL = 10 * SECOND; // before a URL that didn't answer is checked again
const URGENT_INTERVAL = 250; // the same while requests fail; they also wait this long for a check
const MAX_CHECKS = 32; // URLs that are checked at once
const HOW_TO_GET =
  "set TICKETING_CLIENT_FILE to a client file from the server's admin; " +
  "for the package's server, root can copy /etc/ticketing/local-client.json";

export const CLUSTER_REQUIRED = { 'Ticketing-Cluster': 'required' };

/** What a check needs from the client. */
interface Follower {
  readonly followed: Identity;
  /** Asks all URLs in use, and returns one at which the followed identity serves. */
  findFollowed(): Promise<Endpoint | undefined>;
}

/** The checks of one version. */
class Checks {
  /** The URLs that have failed, with the identity that the client followed then. */
  readonly refused = new Map<string, Identity>();
  running?: Promise<void>;
  ended = -Infinity;
  hasWarned = false;

  constructor(readonly version: Version) {}
}

/** A new URL gets requests only after its check. So another cluster neither gets a call nor blocks one. */
export class Roster {
  endpoints: Endpoint[];
  /** Those of the endpoints. The array is replaced whenever they are. */
  urls: string[];
  readonly #turn = new SharedTurn();
  #inUse: Version;
  #checks: Checks;
  #reloaded = -Infinity;

  constructor(
    private readonly settings: Settings,
    private readonly follower: Follower,
    private readonly warn: (message: string) => void,
  ) {
    this.#inUse = settings.newest;
    this.#checks = new Checks(settings.newest);
    this.endpoints = this.#inUse.urls.map((url) => new Endpoint(url, this.#inUse, this.#turn));
    this.urls = this.#inUse.urls;
  }

  get token(): string {
    return this.#inUse.token;
  }

  /** Follows the settings, and starts the checks that are due. */
  update(isUrgent = false): void {
    if (!isUrgent && now() < this.#reloaded + RELOAD_INTERVAL) return;
    this.#reloaded = now();
    this.settings.reload();
    const version = this.settings.newest;
    if (version !== this.#checks.version) {
      this.#checks = new Checks(version);
      const known = version.urls.filter((url) => this.urls.includes(url));
      const hasNoNewUrl = known.length === version.urls.length;
      if (hasNoNewUrl || (known.length > 0 && version.ca === this.#inUse.ca)) this.#use(version, known);
    }

    const checks = this.#checks;
    const unchecked = version.urls.filter((url) => version !== this.#inUse || !this.urls.includes(url));
    const due = unchecked.filter((url) => checks.refused.get(url) !== this.follower.followed).slice(0, MAX_CHECKS);
    if (due.length > 0 && now() >= checks.ended + (isUrgent ? URGENT_INTERVAL : CHECK_INTERVAL)) {
      checks.running ??= this.#checkAll(checks, due);
    }
  }

  /** Updates after a failure, and waits a moment for the checks. */
  async updateUrgently(signal?: Signal): Promise<void> {
    this.update(true);
    const { running } = this.#checks;
    if (running) await within(URGENT_INTERVAL, running, signal);
  }

  /** Says why a server may have rejected the client token. */
  explainRejection(): string {
    const { name, problem, newest } = this.settings;
    const reason = problem || (newest === this.#inUse ? '' : 'its new URLs have not shown the cluster in use');
    if (reason) return `the server rejects the client token from an earlier version of ${name}: ${reason}`;
    if (!this.token) return `the server requires a client token, but ${name} has none: ${HOW_TO_GET}`;
    return `the server rejects the client token: ${name} may be outdated, or for another cluster`;
  }

  /** Lets the credentials of a version count, and drops the URLs that it doesn't have. */
  #use(version: Version, checked: string[]): void {
    const kept = version === this.#inUse ? this.endpoints : [];
    const urls = version.urls.filter((url) => checked.includes(url));
    const keptFor = (url: string) => kept.find((endpoint) => endpoint.url === url);
    this.endpoints = urls.map((url) => keptFor(url) ?? new Endpoint(url, version, this.#turn));
    this.urls = urls;
    this.#inUse = version;
  }

  async #checkAll(checks: Checks, urls: string[]): Promise<void> {
    const problems = await Promise.all(urls.map((url) => this.#check(checks, url)));
    checks.running = undefined;
    checks.ended = now();

    // A new node that doesn't run yet needs no warning, if another URL shows that the file is the right one.
    const isIgnored = checks.version !== this.#inUse;
    const worst = urls.findIndex((url, i) => problems[i] && (isIgnored || checks.refused.has(url)));
    if (worst < 0 || checks.hasWarned || checks !== this.#checks) return;
    checks.hasWarned = true;
    this.warn(
      `${this.settings.name} was replaced, but ${urls[worst]} is not known to belong to the cluster in use: ` +
        `${problems[worst]}; this program stays with its cluster: install the right file, or restart the program`,
    );
  }

  /** Starts to use a URL if it belongs to the cluster in use. Otherwise it returns why not. */
  async #check(checks: Checks, url: string): Promise<string> {
    const { version } = checks;
    const endpoint = new Endpoint(url, version);
    const { code, identity: shown = NONE } = await endpoint.identify(CHECK_TIMEOUT);
    if (code !== 'ok') return 'it is not ready';

    // Only a server that can pass gets the token.
    const { followed } = this.follower;
    const canPass = followed !== NONE && originOf(shown) === originOf(followed);
    const kind = canPass ? await askKind(endpoint) : 'cluster';
    if (kind !== 'cluster' && kind !== 'single') return kind;
    const newcomer = { shown, isSingle: kind === 'single', isListed: this.urls.includes(url) };

    // The servers in use may be silent, so they are asked only if their answer matters.
    let problem = objection({ ...newcomer, followed, followedServes: true });
    if (problem) problem = objection({ ...newcomer, ...(await this.#askOwn()) });
    if (problem) checks.refused.set(url, this.follower.followed);
    else if (checks === this.#checks) this.#use(version, [...this.urls, url]);
    return problem;
  }

  async #askOwn() {
    const own = await this.follower.findFollowed();
    return { followed: this.follower.followed, followedServes: own !== undefined };
  }
}

/** Returns "single", "cluster", or why the server didn't say. A single server rejects the header before the body. */
async function askKind(endpoint: Endpoint): Promise<string> {
  const attempt = { operation: 'holders', fields: {}, headers: CLUSTER_REQUIRED, timeout: CHECK_TIMEOUT } as const;
  const { code, message } = await endpoint.send(attempt);
  if (code === 'not_cluster') return 'single';
  return code === 'invalid' ? 'cluster' : message;
}
