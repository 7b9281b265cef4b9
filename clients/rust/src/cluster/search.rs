//! Behind a load balancer, the only way to the leader is to dial again (client/DESIGN.md).

use std::{future::pending, sync::atomic::Ordering, time::Duration};

use tokio::time::{sleep, timeout};

use super::{Cluster, LONGEST_PAUSE, Serving};
use crate::{
    Error,
    connect::{self, Connection, REDIAL_PAUSE, REDIAL_TIME},
    session::{Route, Session},
};

/// The first pause between two dials, and what each dial adds to it. Doubling would give up too soon:
/// among five nodes, one search in ten needs more than ten dials.
const STEP: Duration = Duration::from_millis(25);
/// How long a handshake delays the next dial, because its node may be frozen, and what each dial adds to that.
/// So handshakes also succeed on a slow network. The first delay outlasts the 250 ms after which a server rejects a
/// client token.
const FIRST_HANDSHAKE_DELAY: Duration = Duration::from_millis(300);
const HANDSHAKE_DELAY_STEP: Duration = Duration::from_millis(50);

/// The progress of the search at one address.
#[derive(Default)]
pub(super) struct Search {
    round: u64,
    dials: u32,
}

impl Search {
    fn handshake_delay(&self) -> Duration {
        (FIRST_HANDSHAKE_DELAY + HANDSHAKE_DELAY_STEP * self.dials).min(REDIAL_TIME)
    }
}

impl Cluster {
    /// Connects to an address. The node behind it may be cut off from the others and never get ready, so
    /// the search goes on beside a slow handshake.
    pub(super) async fn open(&self, route: &Route, search: &mut Search) -> Result<Connection, Error> {
        let open = || connect::open(&self.config, &route.addr, || self.lease_at_risk(&route.addr));
        let more = async {
            sleep(search.handshake_delay()).await;
            loop {
                self.until_next_dial(route, search).await;
                if let Ok(Ok(connection)) = timeout(search.handshake_delay(), open()).await {
                    return connection;
                }
            }
        };
        let worthwhile = self.addrs().len() == 1 || route.extended.load(Ordering::Relaxed);
        tokio::select! { biased;
            result = open() => result,
            connection = more, if worthwhile => Ok(connection),
        }
    }

    /// Waits until the leader must be searched, and connects again beside a session.
    pub(super) async fn search_beside(&self, session: &Session, search: &mut Search) -> Connection {
        // Its `S` may say that it leads. Without any, the search could not recognize the leader.
        let silent = timeout(REDIAL_TIME, session.greeted.notified()).await.is_err();
        if silent && !session.route.extended.load(Ordering::Relaxed) {
            session.greeted.notified().await;
        }
        if session.role().is_none() {
            return pending().await; // a single server
        }
        loop {
            self.until_next_dial(&session.route, search).await;
            tokio::select! { biased;
                () = self.until(|serving| !self.must_search(serving)) => {}
                result = self.open(&session.route, search) => if let Ok(connection) = result {
                    return connection;
                },
            }
        }
    }

    fn must_search(&self, serving: &Serving) -> bool {
        let configured = serving.leader.as_ref().is_some_and(|leader| self.addrs().contains(leader));
        let is_reachable = configured && !serving.misled;
        !is_reachable && !serving.away && (serving.session.is_none() || serving.silent)
    }

    async fn until_next_dial(&self, route: &Route, search: &mut Search) {
        if !self.addrs().contains(&route.addr) {
            return pending().await; // the own address of a node
        }
        loop {
            self.until(|serving| self.must_search(serving)).await;
            let round = self.serving.borrow().round;
            let dials = if search.round == round { search.dials.saturating_add(1) } else { 1 };
            let hurry = async {
                sleep(REDIAL_PAUSE).await;
                while !self.lease_at_risk(&route.addr) {
                    sleep(REDIAL_PAUSE).await;
                }
            };
            tokio::select! { biased;
                () = self.until(|serving| serving.round != round || !self.must_search(serving)) => continue,
                () = sleep((STEP * dials).min(LONGEST_PAUSE).mul_f64(0.75 + fastrand::f64() / 2.0)) => {}
                () = hurry => {}
            }
            *search = Search { round, dials };
            return;
        }
    }
}
