//! The limit on pending acquires. Beyond it, a key without a place still gets one, so that the waiters for a few held
//! keys can't starve the calls for other keys (client/DESIGN.md).

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use tokio::sync::{Notify, oneshot};

pub(crate) struct Places {
    state: Mutex<State>,
    emptied: Notify,
}

/// Calls are numbered in the order of their arrival.
#[derive(Default)]
struct State {
    /// Of places, and of keys with places. So fewer than twice as many places are in use.
    limit: usize,
    used: usize,
    last_number: u64,
    /// Has only keys with places.
    used_by_key: HashMap<Arc<str>, usize>,
    waiting: BTreeMap<u64, Waiter>,
    waiting_by_key: BTreeSet<(Arc<str>, u64)>,
    /// The first waiter of each key that has no place.
    starved: BTreeSet<u64>,
}

struct Waiter {
    key: Arc<str>,
    admit: oneshot::Sender<()>,
}

/// Dropping it frees the place, or ends the wait for it.
pub(crate) struct Place {
    places: Arc<Places>,
    key: Arc<str>,
    number: u64,
}

impl Places {
    pub fn new(limit: usize) -> Arc<Self> {
        Arc::new(Self { state: Mutex::new(State { limit, ..State::default() }), emptied: Notify::new() })
    }

    /// Waits for a place. The future may be dropped at any time.
    pub async fn take(self: &Arc<Self>, key: &Arc<str>) -> Place {
        let (number, admitted) = self.state().join(key);
        let place = Place { places: self.clone(), key: key.clone(), number };
        if let Some(admitted) = admitted {
            admitted.await.expect("a waiter stays until it is admitted or dropped");
        }
        place
    }

    pub fn is_full(&self) -> bool {
        self.state().is_full()
    }

    pub fn is_empty(&self) -> bool {
        self.state().used == 0
    }

    /// Waits for a moment in which no place is in use.
    pub async fn emptied(&self) {
        let emptied = self.emptied.notified();
        if !self.is_empty() {
            emptied.await;
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut state = self.places.state();
        let waiter = state.remove_waiter(self.number);
        if waiter.is_none() {
            state.free(&self.key);
        }
        state.note_if_starved(&self.key);
        let admitted = state.admit_waiters();
        let is_empty = state.used == 0;
        drop(state);

        for waiter in admitted {
            waiter.admit.send(()).ok(); // if the call is gone, its `Place` frees the place
        }
        if is_empty {
            self.places.emptied.notify_waiters();
        }
    }
}

impl State {
    fn is_full(&self) -> bool {
        self.used >= self.limit
    }

    /// Returns the number of a new call, and what it must await unless it has its place at once.
    fn join(&mut self, key: &Arc<str>) -> (u64, Option<oneshot::Receiver<()>>) {
        self.last_number += 1;
        let number = self.last_number;
        if self.has_room_for(key) {
            self.occupy(key);
            return (number, None);
        }
        let (admit, admitted) = oneshot::channel();
        self.waiting.insert(number, Waiter { key: key.clone(), admit });
        self.waiting_by_key.insert((key.clone(), number));
        self.note_if_starved(key);
        (number, Some(admitted))
    }

    fn has_room_for(&self, key: &str) -> bool {
        !self.is_full() || (self.used_by_key.len() < self.limit && !self.used_by_key.contains_key(key))
    }

    fn occupy(&mut self, key: &Arc<str>) {
        self.used += 1;
        *self.used_by_key.entry(key.clone()).or_default() += 1;
    }

    fn free(&mut self, key: &str) {
        self.used -= 1;
        match self.used_by_key.get_mut(key) {
            Some(count) if *count > 1 => *count -= 1,
            _ => drop(self.used_by_key.remove(key)),
        }
    }

    fn remove_waiter(&mut self, number: u64) -> Option<Waiter> {
        let waiter = self.waiting.remove(&number)?;
        self.waiting_by_key.remove(&(waiter.key.clone(), number));
        self.starved.remove(&number);
        Some(waiter)
    }

    fn note_if_starved(&mut self, key: &Arc<str>) {
        if self.waiting.is_empty() || self.used_by_key.contains_key(key) {
            return;
        }
        let first = self.waiting_by_key.range((key.clone(), 0)..=(key.clone(), u64::MAX)).next();
        self.starved.extend(first.map(|(_, number)| *number));
    }

    /// Gives places to the waiters for which there is room, and returns those.
    fn admit_waiters(&mut self) -> Vec<Waiter> {
        let mut admitted = Vec::new();
        while let Some(number) = self.next_waiter() {
            let waiter = self.remove_waiter(number).expect("it waits");
            self.occupy(&waiter.key);
            admitted.push(waiter);
        }
        admitted
    }

    fn next_waiter(&self) -> Option<u64> {
        let first = if self.is_full() { self.starved.first() } else { self.waiting.keys().next() };
        first.copied().filter(|number| self.has_room_for(&self.waiting[number].key))
    }
}
