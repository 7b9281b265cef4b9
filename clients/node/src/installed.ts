// The client files that are installed on this machine.
//
// The library never connects with a file that it has only found. Like the commands, it looks at them to learn whether
// the default address could be the wrong server, which would grant a key that the right one has given to somebody else.

import { readFileSync, readdirSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { parseClientFile, readText } from './client-file';

const SYSTEM_DIRECTORY = '/etc/ticketing-client';
const USER_DIRECTORY = '.config/ticketing'; // in a home directory
const MAX_FILES = 64; // that are examined in a directory
const LOCAL_ADDRESS = /^(127\.0\.0\.1|localhost)(:5225)?$/;
const LOCAL_URL = /^(http:\/\/)?(127\.0\.0\.1|localhost):5227\/*$/;

/** Returns the installed client files that don't lead to the default address. One that can't be read counts too. */
export function filesOfOtherServers(): string[] {
  const homes = new Set([process.env.HOME ?? '', homeOf(process.env.SUDO_USER)].filter(isAbsolute));
  const directories = [SYSTEM_DIRECTORY, ...[...homes].map((home) => join(home, USER_DIRECTORY))];
  return directories.flatMap(filesIn).filter((path) => !isForLocalServer(path));
}

/** Returns a user's home directory, or "". Node can look up only the process's own user. */
function homeOf(user: string | undefined): string {
  if (!user) return '';
  try {
    const entries = readFileSync('/etc/passwd', 'utf8').split('\n');
    const entry = entries.find((line) => line.startsWith(`${user}:`));
    return entry?.split(':')[5] ?? '';
  } catch {
    return '';
  }
}

function filesIn(directory: string): string[] {
  try {
    const names = readdirSync(directory).filter((name) => name.endsWith('.json'));
    return names.slice(0, MAX_FILES).map((name) => join(directory, name));
  } catch (error) {
    const hidesFiles = directory === SYSTEM_DIRECTORY && (error as NodeJS.ErrnoException).code === 'EACCES';
    return hidesFiles ? [join(directory, 'NAME.json')] : [];
  }
}

function isForLocalServer(path: string): boolean {
  try {
    if (!statSync(path).isFile()) return false;
    const { addresses, urls, ca, tls } = parseClientFile(readText(path));
    const isLocal = addresses.every((one) => LOCAL_ADDRESS.test(one)) && urls.every((one) => LOCAL_URL.test(one));
    return isLocal && addresses.length + urls.length > 0 && !ca && !tls;
  } catch {
    return false;
  }
}
