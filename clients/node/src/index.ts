// The package is CommonJS only. Node lets `import` read it too, so both get the same classes.

export {
  AlreadyDoneError,
  HeldError,
  LockError,
  LockLostError,
  NestedError,
  PausedError,
  PeriodOverError,
  RejectedError,
  StoppedError,
  UnavailableError,
  UnconfirmedError,
} from './errors';
export { Handle } from './handle';
export type { Work } from './hold';
export { keyFor } from './key';
export { Lock, type Outcome } from './lock';
export { Locks, type LocksOptions } from './locks';
export type { Observation } from './observe';
export type { AcquireOptions, ElectOptions, HoldOptions } from './terms';
