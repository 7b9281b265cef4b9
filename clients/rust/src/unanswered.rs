//! The attempts of a request whose answers may still come (client/DESIGN.md).

use std::{
    future::poll_fn,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use tokio::sync::oneshot;

use crate::{cluster::Cluster, requests::Changed, session::Session};

/// An attempt that a session has taken.
pub(crate) struct Sent {
    pub session: Arc<Session>,
    pub answered: oneshot::Receiver<Changed>,
}

/// The attempts of a renewal other than the current one. Each ends with its session at the latest.
#[derive(Default)]
pub(crate) struct Unanswered(Vec<Sent>);

impl Unanswered {
    pub fn add(&mut self, attempt: Sent) {
        self.0.push(attempt);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the next `K` or `N` of the followed identity, or `None` when no attempt is left. Dropping the future
    /// loses no answer.
    pub async fn next(&mut self, cluster: &Cluster) -> Option<(Arc<Session>, Changed)> {
        while !self.is_empty() {
            let (session, outcome) = poll_fn(|cx| self.poll_any(cx)).await;
            let is_followed = cluster.accepts(session.report().granting);
            match outcome {
                Changed::Replaced(answered) => self.add(Sent { session, answered }),
                Changed::Done(_) | Changed::NotCurrent { .. } if is_followed => return Some((session, outcome)),
                _ => {}
            }
        }
        None
    }

    fn poll_any(&mut self, cx: &mut Context<'_>) -> Poll<(Arc<Session>, Changed)> {
        for (at, attempt) in self.0.iter_mut().enumerate() {
            if let Poll::Ready(outcome) = Pin::new(&mut attempt.answered).poll(cx) {
                return Poll::Ready((self.0.remove(at).session, outcome.unwrap_or(Changed::Lost { sent: true })));
            }
        }
        Poll::Pending
    }
}
