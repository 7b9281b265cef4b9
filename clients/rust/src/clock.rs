use std::time::Duration;
use tokio::time::Instant;

/// One moment on two clocks. Timers use the first one, which stands still on some systems while the
/// machine sleeps. The second one keeps counting. A lease ends on the clock that gets there first.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    pub timer: Instant,
    awake: Duration,
}

impl Moment {
    pub fn now() -> Self {
        // The second clock first, so that a pause in between doesn't count as sleep.
        let awake = awake();
        Self { timer: Instant::now(), awake }
    }

    pub fn after(self, time: Duration) -> Self {
        Self { timer: self.timer + time, awake: self.awake + time }
    }

    /// The later moment on each clock.
    pub fn max(self, other: Self) -> Self {
        Self { timer: self.timer.max(other.timer), awake: self.awake.max(other.awake) }
    }

    /// The time from now until this moment, or 0.
    pub fn remaining(self) -> Duration {
        self.remaining_at(Self::now())
    }

    pub fn remaining_at(self, now: Self) -> Duration {
        self.timer.saturating_duration_since(now.timer).min(self.awake.saturating_sub(now.awake))
    }

    /// The time from an earlier moment until this one, including any sleep.
    pub fn since(self, earlier: Self) -> Duration {
        self.timer.saturating_duration_since(earlier.timer).max(self.awake.saturating_sub(earlier.awake))
    }
}

/// Reads the clock that counts while the machine sleeps. Where the system has none, the clock stands
/// still, and the timers' clock decides.
fn awake() -> Duration {
    #[cfg(test)]
    return tests::awake();
    #[cfg(not(test))]
    system()
}

#[cfg(any(target_os = "linux", target_os = "android", target_vendor = "apple"))]
fn system() -> Duration {
    #[cfg(not(target_vendor = "apple"))]
    use rustix::time::ClockId::Boottime as Awake;
    #[cfg(target_vendor = "apple")]
    use rustix::time::ClockId::Monotonic as Awake;
    let now = rustix::time::clock_gettime(Awake);
    Duration::new(now.tv_sec.unsigned_abs(), now.tv_nsec as u32)
}

#[cfg(not(any(target_os = "linux", target_os = "android", target_vendor = "apple")))]
fn system() -> Duration {
    Duration::ZERO
}

#[cfg(test)]
pub(crate) mod tests {
    use std::{cell::Cell, sync::LazyLock, time::Duration};
    use tokio::time::Instant;

    thread_local! {
        /// How long the machine has slept, as far as the tests of this thread are concerned.
        pub static SLEPT: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    }

    /// The second clock of the tests. It follows their fake timers, so that a slow machine doesn't look like sleep.
    pub fn awake() -> Duration {
        static BOOT: LazyLock<Instant> = LazyLock::new(|| (std::time::Instant::now() - Duration::from_secs(60)).into());
        BOOT.elapsed() + SLEPT.get()
    }

    #[test]
    fn the_clock_of_the_system_runs_where_there_is_one() {
        let exists = cfg!(any(target_os = "linux", target_os = "android", target_vendor = "apple"));
        assert_eq!(!super::system().is_zero(), exists);
    }
}
