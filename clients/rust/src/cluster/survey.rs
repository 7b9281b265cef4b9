//! Asks the nodes for their identities, and lets only a leader of the followed one serve (docs/internals/CLIENT.md).

use std::{
    sync::{Arc, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep_until};

use super::{Cluster, FIRST_PAUSE, Node, RETIRE_TIME};
use crate::{
    Error, ErrorKind,
    identity::{Following, Identity, InUse, News, Objection, Sighting},
    requests::{LONGEST_ROUND, Report},
    session::Session,
    wire::seconds,
};

/// How long a round waits at least for the other nodes, after the first one that serves.
const SHORTEST_ROUND: Duration = Duration::from_millis(50);
/// The time between two rounds while acquires wait because of another identity.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// With several addresses, how long the followed identity has to come back before another one gets its renewals.
/// That ends the lock, so a broken connection or an election must not be enough.
const ABSENCE_TIME: Duration = Duration::from_secs(1);

/// What the broker knows about the identities behind its addresses. Its lock comes before all others.
pub(super) struct Survey {
    following: Following,
    round: Round,
    /// The first round is over, or there is only one address.
    has_decided: bool,
    /// A session served after the last review.
    served: bool,
}

/// Sessions report each change by themselves. A round waits for the addresses without one, and finds silent nodes.
#[derive(Clone, Copy)]
enum Round {
    /// It begins with the first node that serves.
    Due,
    Open {
        began: Instant,
        ends: Instant,
    },
    /// With the time of the next one, if one is planned.
    Over(Option<Instant>),
}

impl Survey {
    pub fn new() -> Self {
        Self { following: Following::default(), round: Round::Over(None), has_decided: false, served: false }
    }

    /// When the next review is needed although nothing happens.
    fn alarm(&self) -> Option<Instant> {
        match self.round {
            Round::Due => None,
            Round::Open { ends, .. } => Some(ends),
            Round::Over(next) => next,
        }
    }
}

impl Node {
    /// Reports whether a round that began at this time waits for the node.
    fn owes_answer(&self, began: Instant) -> bool {
        match &self.session {
            Some(session) => session.report().is_awaited,
            None => self.failed_at.is_none_or(|at| at + FIRST_PAUSE <= began),
        }
    }
}

impl Cluster {
    fn survey(&self) -> MutexGuard<'_, Survey> {
        self.survey.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports whether a grant or an answer of this identity may reach the caller.
    pub fn accepts(&self, identity: Option<Identity>) -> bool {
        self.survey().following.accepts(identity)
    }

    pub(super) fn in_use(&self) -> InUse {
        let survey = self.survey();
        InUse { identity: survey.following.followed(), serves: survey.following.absent_since().is_none() }
    }

    /// Reviews the nodes whenever a round must begin or end.
    pub(super) async fn keep_surveying(self: Arc<Self>) {
        loop {
            let alarm = self.survey().alarm();
            tokio::select! {
                () = self.alarm_changed.notified() => {}
                () = sleep_until(alarm.unwrap_or_else(Instant::now)), if alarm.is_some() => self.review(),
            }
        }
    }

    /// Starts a round, unless one is open. A node that seems to serve may have fallen silent.
    pub(super) fn ask_again(&self) {
        let mut survey = self.survey();
        if matches!(survey.round, Round::Over(_)) {
            survey.round = self.ask_all(Instant::now());
        }
        drop(survey);
        self.review();
    }

    /// Decides which identity is followed, and which sessions take requests. It follows each change of a session.
    pub(super) fn review(&self) {
        let mut survey = self.survey();
        let now = Instant::now();
        let reports: Vec<_> = self.sessions().into_iter().map(|session| (session.report(), session)).collect();
        let seen: Vec<_> = reports.iter().filter_map(|(report, session)| self.sighting(report, session)).collect();

        // Nothing is decided during a round: the first answer must not win because it is the first.
        survey.round = self.advance(&survey, &reports, now);
        let is_open = matches!(survey.round, Round::Open { .. });
        if !is_open {
            self.decide(&mut survey, &seen, now);
        }
        survey.has_decided |= matches!(survey.round, Round::Over(_));

        let followed = survey.following.followed();
        self.dismiss_stranger(&survey.following);
        self.admit_candidates(&survey, &reports);
        survey.served = self.serving.borrow().session.is_some();

        survey.following.note_presence(&seen, now);
        let stand_in = self.stand_in(&survey, &reports, now);

        // While another identity is in the way, only asking shows that it has fallen silent, or has served long enough.
        let is_blocked = !survey.served && seen.iter().any(|sighting| sighting.identity != followed);
        let awaits_end_of_conflict = self.serving.borrow().recent_conflict().is_some();
        if let Round::Over(next) = &mut survey.round {
            *next = (is_blocked || awaits_end_of_conflict).then(|| next.unwrap_or(now + ROUND_PAUSE));
        }
        let misled = is_blocked && reports.iter().any(|(report, _)| self.names_unlisted_leader(report, followed));

        let asking = !matches!(survey.round, Round::Over(_));
        self.serving.send_modify(|serving| {
            serving.rounds_ended += u64::from(serving.asking && !asking);
            (serving.asking, serving.stand_in, serving.misled) = (asking, stand_in, misled);
        });
        self.alarm_changed.notify_one();
    }

    fn sighting(&self, report: &Report, session: &Session) -> Option<Sighting> {
        let addr = session.route.addr.clone();
        report.serves.then(|| Sighting {
            listed: self.addrs().contains(&addr),
            addr,
            identity: report.identity,
            age: report.age,
        })
    }

    fn names_unlisted_leader(&self, report: &Report, followed: Option<Identity>) -> bool {
        let is_unlisted = report.leader.as_ref().is_some_and(|leader| !self.addrs().contains(leader));
        report.serves && report.identity == followed && is_unlisted
    }

    /// Returns the state of the round after what has happened since the last review.
    fn advance(&self, survey: &Survey, reports: &[(Report, Arc<Session>)], now: Instant) -> Round {
        let first_answer = reports.iter().filter(|(report, _)| report.serves).map(|(report, _)| report.took).min();
        let lost_node = survey.served && self.serving.borrow().session.is_none();
        let is_list = self.addrs().len() > 1;
        let round = match (survey.round, first_answer) {
            (_, None) if is_list => Round::Due,
            (Round::Due, Some(took)) => self.open_round(now, took.clamp(SHORTEST_ROUND, LONGEST_ROUND)),
            (Round::Over(_), Some(_)) if is_list && lost_node => self.open_round(now, SHORTEST_ROUND),
            (Round::Over(Some(next)), _) if now >= next => self.ask_all(now),
            (round, _) => round,
        };
        let Round::Open { began, ends } = round else {
            return round;
        };
        let is_complete = !self.nodes().iter().any(|node| node.owes_answer(began));
        if is_complete || now >= ends { Round::Over(None) } else { round }
    }

    /// Dials the configured addresses that have no session.
    fn open_round(&self, now: Instant, length: Duration) -> Round {
        let is_missing = |node: &&Node| node.session.is_none() && self.addrs().contains(&node.addr);
        let nodes = self.nodes();
        nodes.iter().filter(is_missing).filter(|node| node.owes_answer(now)).for_each(|node| node.kick.notify_one());
        Round::Open { began: now, ends: now + length }
    }

    /// Opens a round in which the nodes that have answered must answer again.
    fn ask_all(&self, now: Instant) -> Round {
        self.sessions().iter().for_each(|session| session.ask_again(now));
        self.open_round(now, LONGEST_ROUND)
    }

    fn decide(&self, survey: &mut Survey, seen: &[Sighting], now: Instant) {
        let before = survey.following.followed().map(tracing::field::display);
        let decision = survey.following.decide(seen, self.addrs().len(), now);
        let objection = decision.objection.map(explain);
        match decision.news {
            Some(News::Restored(node)) => tracing::info!(%node, before, "following a restored or recovered cluster"),
            Some(News::Moved(node)) => tracing::info!(%node, before, "following a moved cluster"),
            Some(News::Met(node)) => {
                let reason = objection.as_ref().map(Error::why);
                tracing::warn!(%node, followed = before, reason, "the cluster has changed");
            }
            Some(News::Switched(node)) => tracing::warn!(%node, before, "following another cluster"),
            None => {}
        }
        self.serving.send_modify(|serving| serving.objection = objection);
    }

    /// Retires the serving session if its identity is no longer the followed one.
    fn dismiss_stranger(&self, following: &Following) {
        let Some(session) = self.serving.borrow().session.clone() else {
            return;
        };
        let report = session.report();
        if report.is_identified && !following.accepts(report.granting) {
            self.stop_serving(&session);
            session.retire(RETIRE_TIME);
        }
    }

    /// Lets a leader of the followed identity serve. The others stay connected, so that their end is noticed.
    fn admit_candidates(&self, survey: &Survey, reports: &[(Report, Arc<Session>)]) {
        let followed = survey.following.followed();
        // The only address gives the first identity, whatever it is, so its session may take requests already.
        let takes_unknown = followed.is_none() && self.addrs().len() == 1;
        for (report, session) in reports.iter().filter(|(report, _)| report.is_candidate && report.leads) {
            let is_followed = if report.is_identified { report.identity == followed } else { takes_unknown };
            if is_followed && survey.has_decided {
                session.set_candidate(false);
                self.serve(session);
            } else if !report.is_identified {
                session.identify();
            }
        }
    }

    /// Returns the session that takes renewals and releases, because the followed identity is gone.
    fn stand_in(&self, survey: &Survey, reports: &[(Report, Arc<Session>)], now: Instant) -> Option<Arc<Session>> {
        let absence = now - survey.following.absent_since()?;
        if self.addrs().len() > 1 && absence < ABSENCE_TIME {
            return None;
        }
        let fits = |report: &Report| report.serves && report.leads && survey.following.may_stand_in(report.identity);
        reports.iter().find(|(report, _)| fits(report)).map(|(_, session)| session.clone())
    }
}

fn explain(objection: Objection) -> Error {
    match objection {
        Objection::Rivals { one, other, is_lasting } => {
            let why = format!(
                "{one} and {other} belong to different clusters, which don't share their locks; \
                 stop one of them, or use only the addresses of the other"
            );
            let mut err = Error::new(ErrorKind::NotConnected, why).because(ErrorKind::Config);
            err.recent_conflict = !is_lasting;
            err
        }
        Objection::Stranger { stranger, left } => {
            let why = format!(
                "{stranger} is another cluster than before, or has lost its data, so earlier holders may still work; \
                 this client uses it in {} s, unless the earlier cluster returns",
                seconds(left)
            );
            Error::new(ErrorKind::NotConnected, why)
        }
    }
}
