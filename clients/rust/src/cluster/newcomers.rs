//! Takes new addresses from a replaced client file (docs/internals/CLIENT.md, "A replaced file").
//!
//! An address becomes a configured node only after its check. The check has a connection of its own, which carries no
//! request and is no sighting. So another cluster neither gets a call nor blocks one.

use std::{sync::Arc, time::Duration};

use tokio::{
    task::{JoinSet, spawn_blocking},
    time::{Instant, sleep, timeout},
};

use super::Cluster;
use crate::{
    client_file::ClientFile,
    config::FollowedFile,
    connect::{self, Ready},
    credentials,
    identity::{Identity, Newcomer},
};

/// How often the broker reads its client file. It leaves time to renew a short lease at a new address.
const FILE_INTERVAL: Duration = Duration::from_secs(1);
/// The limit of the check of one address.
const CHECK_TIME: Duration = Duration::from_secs(3);
/// The pause before an address that didn't answer is checked again, unless the broker may need it.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The progress of the checks of one version of the file.
#[derive(Default)]
struct Vetting {
    version: Arc<ClientFile>,
    /// The followed identity. The refusals hold only for it.
    basis: Option<Identity>,
    refused: Vec<String>,
    next: Option<Instant>,
    has_warned: bool,
}

/// Why an address has not passed its check.
struct Finding {
    addr: String,
    why: String,
    /// It has answered, so another check would change nothing.
    is_refused: bool,
}

impl Cluster {
    /// Keeps the configured nodes in line with the client file.
    pub(super) async fn follow_file(self: Arc<Self>, file: Arc<FollowedFile>) {
        let mut vetting = Vetting::default();
        loop {
            sleep(FILE_INTERVAL).await;
            let (config, followed) = (self.config.clone(), file.clone());
            drop(spawn_blocking(move || followed.reload(&config)).await); // a slow disk must not delay renewals
            self.use_listed(&file);
            self.vet(&file, &mut vetting).await;
        }
    }

    /// Checks the addresses of the newest version that are due, and warns once for each version.
    async fn vet(self: &Arc<Self>, file: &Arc<FollowedFile>, vetting: &mut Vetting) {
        let (version, mut addrs) = file.unchecked();
        let basis = self.in_use().identity;
        if !Arc::ptr_eq(&version, &vetting.version) {
            *vetting = Vetting { version: version.clone(), basis, ..Vetting::default() };
        }
        if basis != vetting.basis {
            (vetting.basis, vetting.refused, vetting.next) = (basis, Vec::new(), None);
        }
        addrs.retain(|addr| !vetting.refused.contains(addr));
        let is_renewing = self.broker.upgrade().is_some_and(|broker| broker.is_renewing());
        let is_urgent = is_renewing || self.serving.borrow().session.is_none();
        let is_due = is_urgent || vetting.next.is_none_or(|next| Instant::now() >= next);
        if addrs.is_empty() || !is_due {
            return;
        }

        let check = |addr| self.clone().check(file.clone(), version.clone(), addr);
        let results = addrs.into_iter().map(check).collect::<JoinSet<_>>().join_all().await;
        vetting.next = Some(Instant::now() + CHECK_INTERVAL);

        // A new node that doesn't run yet needs no warning, if another address shows that the file is the right one.
        let is_ignored = !file.uses(&version);
        for Finding { addr, why, is_refused } in results.into_iter().filter_map(Result::err) {
            if (is_refused || is_ignored) && !vetting.has_warned {
                vetting.has_warned = true;
                tracing::warn!(
                    file = %file.path.display(), node = %addr, reason = %why,
                    "the client file was replaced, but an address is not known to belong to the cluster in use; this \
                     program stays with its cluster: install the right file, or restart the program to change clusters"
                );
            }
            if is_refused {
                vetting.refused.push(addr);
            }
        }
    }

    /// Asks an address for its identity, and starts to use it if it belongs to the cluster in use.
    async fn check(
        self: Arc<Self>,
        file: Arc<FollowedFile>,
        version: Arc<ClientFile>,
        addr: String,
    ) -> Result<(), Finding> {
        let finding = |why: &str, is_refused| Finding { addr: addr.clone(), why: why.to_owned(), is_refused };
        let config = credentials::with_content(&self.config, version.clone());
        let answer = timeout(CHECK_TIME, connect::ask_state(&config, &addr)).await;
        let answer = answer.map_err(|_| finding("no answer with its identity", false))?;
        let (ready, identity, serving) = answer.map_err(|err| finding(err.why(), false))?;

        let may_lack_leader = identity.is_none() && !serving;
        if may_lack_leader {
            return Err(finding("it announces no identity", false));
        }
        let shown = Newcomer { identity, is_single: matches!(ready, Ready::Single), is_listed: file.lists(&addr) };
        if let Some(objection) = self.in_use().objection(shown) {
            return Err(finding(&objection, true));
        }
        file.admit(&version, &addr);
        self.use_listed(&file);
        Ok(())
    }

    /// Connects to the file's checked addresses. A node that is no longer among them stays for as long as it answers,
    /// like one that another node has named.
    fn use_listed(self: &Arc<Self>, file: &FollowedFile) {
        let mut nodes = self.nodes();
        for addr in file.listed().iter() {
            if !nodes.iter().any(|node| node.addr == *addr) {
                self.add_node(&mut nodes, addr.clone());
            }
        }
    }
}
