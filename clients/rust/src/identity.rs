//! Decides which cluster a broker follows, from what it has seen and when (docs/internals/CLIENT.md).

use std::{collections::HashSet, fmt, sync::Arc, time::Duration};

use tokio::time::Instant;

use crate::wire::{MAX_LEASE, extension::Frame};

/// How long another identity must serve alone before it is followed. By then, each earlier lease has ended.
const SWITCH_TIME: Duration = Duration::from_secs(MAX_LEASE);
/// How long calls wait for the end of a conflict between two clusters, because a frozen node causes one in a restore.
const CONFLICT_TIME: Duration = Duration::from_secs(20);

/// Tells a cluster from all others. A restore or move keeps the origin, and starts a life of a higher generation.
/// A server in memory has none.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Identity {
    pub origin: u64,
    pub life: u64,
    pub generation: u64,
}

impl Identity {
    /// Reads an `S`.
    pub fn from_state(&Frame { origin, life, generation, .. }: &Frame<'_>) -> Option<Self> {
        (origin != 0).then_some(Self { origin, life, generation })
    }

    fn succeeds(self, other: Self) -> bool {
        self.origin == other.origin && self.generation > other.generation
    }

    /// Reports whether only moves to new addresses have led here. A move keeps the lower 32 bits of the life.
    fn moved_from(self, other: Self) -> bool {
        self.succeeds(other) && self.life as u32 == other.life as u32
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}-{:016x}-{}", self.origin, self.life, self.generation)
    }
}

/// The age that a node has announced for its origin.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Age {
    announced: Duration,
    received: Instant,
}

impl Age {
    /// Reads an `S`.
    pub fn from_state(state: &Frame<'_>, received: Instant) -> Option<Self> {
        (state.age != 0).then_some(Self { announced: Duration::from_millis(state.age), received })
    }

    fn at(self, now: Instant) -> Duration {
        self.announced + (now - self.received)
    }
}

/// A node that serves, or that knows a leader.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Sighting {
    pub addr: Arc<str>,
    pub identity: Option<Identity>,
    pub age: Option<Age>,
    /// The address is configured. Otherwise another node has named it as the leader.
    pub listed: bool,
}

impl fmt::Display for Sighting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.identity {
            Some(identity) => write!(f, "{} (identity {identity})", self.addr),
            None => write!(f, "{} (no identity)", self.addr),
        }
    }
}

/// Why no acquire may be sent, although something serves.
#[derive(Debug, PartialEq)]
pub(crate) enum Objection {
    /// Two clusters serve. Calls fail at once if that is lasting, and otherwise wait for it to end.
    Rivals { one: Sighting, other: Sighting, is_lasting: bool },
    /// Only a cluster serves that the broker doesn't follow. It will, after the time that is left.
    Stranger { stranger: Sighting, left: Duration },
}

/// What a decision has changed, for the log.
#[derive(Debug, PartialEq)]
pub(crate) enum News {
    /// The broker follows a later life of its origin.
    Restored(Sighting),
    /// The broker follows its cluster, which has moved to new addresses.
    Moved(Sighting),
    /// The wait for another identity has begun.
    Met(Sighting),
    /// The broker follows that identity.
    Switched(Sighting),
}

#[derive(Debug, Default, PartialEq)]
pub(crate) struct Decision {
    pub objection: Option<Objection>,
    pub news: Option<News>,
}

/// The identity that a broker follows.
#[derive(Default)]
pub(crate) struct Following {
    followed: Option<Identity>,
    stranger: Option<Stranger>,
    absent_since: Option<Instant>,
    /// Since when two clusters have served.
    conflict_since: Option<Instant>,
}

/// What serves instead of the followed identity.
#[derive(Clone, Copy)]
struct Stranger {
    identity: Option<Identity>,
    /// Since when nothing else has been seen to serve.
    alone_since: Option<Instant>,
}

impl Following {
    pub fn followed(&self) -> Option<Identity> {
        self.followed
    }

    /// Returns since when no node of the followed identity has been seen.
    pub fn absent_since(&self) -> Option<Instant> {
        self.absent_since
    }

    /// Takes all nodes that serve now. Call it after each decision, and at each change without one.
    pub fn note_presence(&mut self, seen: &[Sighting], now: Instant) {
        let is_present = seen.iter().any(|sighting| sighting.identity == self.followed);
        self.absent_since = if is_present { None } else { self.absent_since.or(Some(now)) };
    }

    /// Reports whether a grant or an answer of this identity may reach the caller.
    pub fn accepts(&self, identity: Option<Identity>) -> bool {
        let Some(followed) = self.followed else {
            return true;
        };
        identity.is_some_and(|identity| identity == followed || identity.succeeds(followed))
    }

    /// Reports whether a node may take renewals and releases while the followed identity doesn't serve, so that the
    /// holder learns of its loss. An earlier life may not, because it might confirm them.
    pub fn may_stand_in(&self, identity: Option<Identity>) -> bool {
        self.followed.is_some_and(|followed| identity.is_none_or(|identity| identity.origin != followed.origin))
    }

    /// Takes all nodes that serve now, and the number of configured addresses.
    pub fn decide(&mut self, seen: &[Sighting], addrs: usize, now: Instant) -> Decision {
        let seen = self.relevant(seen);
        let restored = self.follow_restore(&seen);
        if let Some((one, other)) = rivals(&seen) {
            self.stranger = None;
            let since = *self.conflict_since.get_or_insert(now);
            let is_lasting = self.followed.is_none() || now - since >= CONFLICT_TIME;
            let objection = Objection::Rivals { one: one.clone(), other: other.clone(), is_lasting };
            return Decision { objection: Some(objection), news: restored };
        }
        self.conflict_since = None;

        let Some(latest) = latest(&seen) else {
            return Decision::default();
        };
        self.followed = self.followed.or(latest.identity);
        if latest.identity == self.followed {
            self.stranger = None;
            return Decision { objection: None, news: restored };
        }
        let is_alone = seen.iter().all(|sighting| sighting.identity == latest.identity);
        let age_counts = is_alone && is_majority(&seen, addrs);
        let replaced_for = if age_counts { self.replaced_for(&seen, now) } else { Duration::ZERO };
        self.wait_for(latest.clone(), is_alone, replaced_for, now)
    }

    /// Returns for how long another origin has existed while the followed identity was absent.
    ///
    /// The absence alone proves nothing, because other clients may have renewed their locks while this one was cut
    /// off. Neither does the age alone, because an address can lead to an old cluster by mistake.
    fn replaced_for(&self, seen: &[&Sighting], now: Instant) -> Duration {
        let of_other_origin = seen.iter().filter(|node| node.identity.is_some() && self.may_stand_in(node.identity));
        let age = of_other_origin.filter_map(|node| node.age).map(|age| age.at(now)).max();
        let absence = now - self.absent_since.unwrap_or(now);
        age.unwrap_or_default().min(absence)
    }

    /// Leaves out the leader of another cluster that no configured address leads to any more.
    fn relevant<'a>(&self, seen: &'a [Sighting]) -> Vec<&'a Sighting> {
        let origin = |sighting: &Sighting| sighting.identity.map(|identity| identity.origin);
        let mut origins: Vec<u64> = seen.iter().filter(|sighting| sighting.listed).filter_map(origin).collect();
        if origins.is_empty() {
            return seen.iter().collect();
        }
        origins.extend(self.followed.map(|followed| followed.origin));
        seen.iter().filter(|sighting| origin(sighting).is_none_or(|origin| origins.contains(&origin))).collect()
    }

    /// Follows a later life at once, also beside another origin, so that no renewal goes to an earlier one.
    fn follow_restore(&mut self, seen: &[&Sighting]) -> Option<News> {
        let followed = self.followed?;
        let is_later = |sighting: &&Sighting| sighting.identity.is_some_and(|identity| identity.succeeds(followed));
        let later: Vec<&Sighting> = seen.iter().copied().filter(is_later).collect();
        if rivals(&later).is_some() {
            return None;
        }
        let latest = latest(&later)?;
        (self.followed, self.conflict_since) = (latest.identity, None);
        let has_moved = latest.identity.is_some_and(|identity| identity.moved_from(followed));
        Some(if has_moved { News::Moved(latest.clone()) } else { News::Restored(latest.clone()) })
    }

    fn wait_for(&mut self, stranger: Sighting, is_alone: bool, replaced_for: Duration, now: Instant) -> Decision {
        let known = self.stranger.filter(|known| known.identity == stranger.identity);
        let since = known.and_then(|known| known.alone_since).filter(|_| is_alone).unwrap_or(now);
        let left = SWITCH_TIME.saturating_sub(replaced_for.max(now - since));
        if left.is_zero() {
            (self.followed, self.stranger) = (stranger.identity, None);
            return Decision { objection: None, news: Some(News::Switched(stranger)) };
        }

        self.stranger = Some(Stranger { identity: stranger.identity, alone_since: is_alone.then_some(since) });
        let news = known.is_none().then(|| News::Met(stranger.clone()));
        Decision { objection: Some(Objection::Stranger { stranger, left }), news }
    }
}

/// What an address in a replaced client file has shown.
#[derive(Clone, Copy)]
pub(crate) struct Newcomer {
    pub identity: Option<Identity>,
    pub is_single: bool,
    /// The broker uses this address already.
    pub is_listed: bool,
}

/// What a broker knows about the servers that it uses. It passes the cases in clients/testdata/newcomers.json.
#[derive(Clone, Copy)]
pub(crate) struct InUse {
    /// The followed one.
    pub identity: Option<Identity>,
    pub serves: bool,
}

impl InUse {
    /// Returns why the broker must not take an address from a replaced file.
    pub fn objection(self, shown: Newcomer) -> Option<String> {
        let Some(followed) = self.identity else {
            return (!shown.is_listed).then(|| "this client has seen no identity to compare it with".into());
        };
        let Some(identity) = shown.identity else {
            return Some(format!("it has no identity, but this client follows {followed}"));
        };

        let is_another_single = shown.is_single && !shown.is_listed;
        let is_same = identity == followed || identity.moved_from(followed);
        if is_same && !is_another_single {
            return None;
        }
        if !is_same && !identity.succeeds(followed) {
            return Some(format!("it has the identity {identity}, but this client follows {followed}"));
        }
        if !shown.is_listed {
            // A client can't tell an outage from a move, so the original may still grant the same locks.
            return Some(
                "it has a copy of the data; restart this program if the copy has replaced the original".into(),
            );
        }
        // A backup that was restored for a test has the same origin.
        self.serves.then(|| "it has a copy of the data, and the cluster in use still serves".into())
    }
}

/// Returns nodes of two identities that no later life has replaced. Nothing says which of them is the right one.
fn rivals<'a>(seen: &[&'a Sighting]) -> Option<(&'a Sighting, &'a Sighting)> {
    let is_replaced = |identity| seen.iter().filter_map(|other| other.identity).any(|other| other.succeeds(identity));
    let mut current = seen.iter().copied().filter(|node| node.identity.is_some_and(|identity| !is_replaced(identity)));
    let one = current.next()?;
    let other = current.find(|other| other.identity != one.identity)?;
    Some((one, other))
}

/// Reports whether most configured addresses serve. An age counts only then, or one wrong address would win whenever
/// the others are slow or electing.
fn is_majority(seen: &[&Sighting], addrs: usize) -> bool {
    let serving: HashSet<_> = seen.iter().filter(|node| node.listed).map(|node| &node.addr).collect();
    2 * serving.len() > addrs
}

/// Returns a node of the highest generation. One without an identity comes last.
fn latest<'a>(seen: &[&'a Sighting]) -> Option<&'a Sighting> {
    seen.iter().copied().max_by_key(|sighting| sighting.identity.map(|identity| identity.generation))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads a node such as `a2`: origin `a`, generation 2. `a2x` is another life, `-` has no identity, and the
    /// address of `(a2)` is not configured.
    fn sighting(text: &str) -> Sighting {
        let name = text.trim_matches(['(', ')']);
        let identity = match name.as_bytes() {
            [origin, generation, life @ ..] => {
                let life = u64::from(*generation) + 256 * life.len() as u64;
                Some(Identity { origin: (*origin).into(), life, generation: (*generation).into() })
            }
            _ => None,
        };
        Sighting { addr: name.into(), identity, age: None, listed: name == text }
    }

    fn describe(Decision { objection, news }: Decision) -> String {
        let news = news.map(|news| match news {
            News::Restored(node) => format!("restored {}", node.addr),
            News::Moved(node) => format!("moved {}", node.addr),
            News::Met(node) => format!("met {}", node.addr),
            News::Switched(node) => format!("switched {}", node.addr),
        });
        let objection = objection.map(|objection| match objection {
            Objection::Rivals { one, other, .. } => format!("rivals {} {}", one.addr, other.addr),
            Objection::Stranger { left, .. } => format!("wait {}", left.as_secs()),
        });
        news.into_iter().chain(objection).collect::<Vec<_>>().join(", ")
    }

    /// The second, the nodes that serve, the decision, and what is followed after it.
    type Step = (u64, &'static str, &'static str, &'static str);

    const STORIES: &[(&str, &[Step])] = &[
        ("the first identity is followed at once", &[(0, "", "", "-"), (1, "-", "", "-"), (2, "a1 a1", "", "a1")]),
        ("earlier lives and nodes without an identity are skipped", &[(0, "a1 a3 - a2 a2x", "", "a3")]),
        ("two origins are refused while both serve", &[(0, "a1 b2", "rivals a1 b2", "-"), (1, "b2", "", "b2")]),
        ("so are two lives of one generation", &[(0, "a1 a1x", "rivals a1 a1x", "-")]),
        ("rivals change nothing", &[(0, "a1", "", "a1"), (1, "a1 b2", "rivals a1 b2", "a1"), (999, "a1", "", "a1")]),
        ("a restore is followed at once", &[(0, "a1", "", "a1"), (1, "a1 a2", "restored a2", "a2")]),
        ("also beside another origin", &[(0, "a1", "", "a1"), (1, "a2 b1", "restored a2, rivals a2 b1", "a2")]),
        (
            "but not while it has a rival",
            &[(0, "a1", "", "a1"), (1, "a2 a2x", "rivals a2 a2x", "a1"), (2, "a2", "restored a2", "a2")],
        ),
        (
            "another origin is followed after 250 s, which an outage doesn't interrupt",
            &[
                (0, "a1", "", "a1"),
                (100, "b9", "met b9, wait 250", "a1"),
                (200, "", "", "a1"),
                (349, "b9", "wait 1", "a1"),
                (350, "b9", "switched b9", "b9"),
                (351, "a1", "met a1, wait 250", "b9"),
            ],
        ),
        (
            "so is an earlier life",
            &[(0, "a2", "", "a2"), (1, "a1", "met a1, wait 250", "a2"), (251, "a1", "switched a1", "a1")],
        ),
        (
            "so is a server without an identity, which binds to nothing",
            &[
                (0, "a1", "", "a1"),
                (1, "-", "met -, wait 250", "a1"),
                (251, "-", "switched -", "-"),
                (252, "b1", "", "b1"),
            ],
        ),
        (
            "time alone switches nothing",
            &[(0, "a1", "", "a1"), (1, "b1", "met b1, wait 250", "a1"), (999, "", "", "a1"), (999, "a1", "", "a1")],
        ),
        (
            "anything else that serves starts the wait again",
            &[
                (0, "a1", "", "a1"),
                (1, "b1", "met b1, wait 250", "a1"),
                (200, "a1", "", "a1"),
                (300, "b1", "met b1, wait 250", "a1"),
                (500, "c1", "met c1, wait 250", "a1"),
                (700, "b1 c1", "rivals b1 c1", "a1"),
                (800, "c1", "met c1, wait 250", "a1"),
                (900, "c1 -", "wait 250", "a1"),
                (2000, "c1", "wait 250", "a1"),
            ],
        ),
        ("a leader outside the list counts", &[(0, "- (a1)", "", "a1"), (1, "b1 (a1)", "rivals b1 a1", "a1")]),
        ("unless the list no longer leads to it", &[(0, "a1 b1 (b1)", "rivals a1 b1", "-"), (1, "a1 (b1)", "", "a1")]),
    ];

    #[test]
    fn decisions_follow_the_rules() {
        let start = Instant::now();
        for (story, steps) in STORIES {
            let mut following = Following::default();
            for (second, seen, want, followed) in *steps {
                let seen: Vec<_> = seen.split_whitespace().map(sighting).collect();
                let decision = following.decide(&seen, 3, start + Duration::from_secs(*second));
                assert_eq!(describe(decision), *want, "{story}, at {second} s");
                assert_eq!(following.followed(), sighting(followed).identity, "{story}, at {second} s");
            }
        }
    }

    #[test]
    fn the_shared_cases_pass() {
        let table: serde_json::Value = serde_json::from_str(include_str!("../../testdata/identities.json")).unwrap();
        let identity = |name: &serde_json::Value| {
            let mut parts = table["identities"][name.as_str().unwrap()].as_str().unwrap().split('-');
            let mut next = |radix| u64::from_str_radix(parts.next()?, radix).ok();
            Some(Identity { origin: next(16)?, life: next(16)?, generation: next(10)? })
        };
        let start = Instant::now();
        for (case, steps) in table["cases"].as_object().unwrap() {
            let mut following = Following::default();
            for step in steps.as_array().unwrap() {
                let now = start + Duration::from_secs(step["at"].as_u64().unwrap());
                let node = |(addr, name): (&String, _)| {
                    let state = Frame { age: 1000 * step["ages"][addr].as_u64().unwrap_or(0), ..Frame::default() };
                    let age = Age::from_state(&state, now);
                    Sighting { addr: addr.as_str().into(), identity: identity(name), age, listed: true }
                };
                let seen: Vec<_> = step["serving"].as_object().unwrap().iter().map(node).collect();
                let decision = following.decide(&seen, 3, now);
                following.note_presence(&seen, now);

                let (refusal, is_conflict) = match decision.objection {
                    Some(Objection::Rivals { is_lasting: true, .. }) => (Some("not_cluster"), false),
                    Some(Objection::Rivals { .. }) => (Some("other_cluster"), true),
                    Some(Objection::Stranger { .. }) => (Some("other_cluster"), false),
                    None => (None, false),
                };
                let want = step["acquire"].as_str().filter(|acquire| acquire.ends_with("_cluster"));
                assert_eq!((refusal, is_conflict), (want, step["conflict"] == true), "{case}: {step}");
                assert_eq!(following.followed(), identity(&step["follows"]), "{case}: {step}");
            }
        }
    }

    #[test]
    fn only_a_stranger_stands_in_and_only_the_followed_grants() {
        for (followed, node, grants, stands_in) in [
            ("-", "-", true, false),
            ("-", "a1", true, false),
            ("a2", "a2", true, false),
            ("a2", "a3", true, false),
            ("a2", "a1", false, false),
            ("a2", "a2x", false, false),
            ("a2", "b3", false, true),
            ("a2", "-", false, true),
        ] {
            let following = Following { followed: sighting(followed).identity, ..Following::default() };
            let identity = sighting(node).identity;
            let got = (following.accepts(identity), following.may_stand_in(identity));
            assert_eq!(got, (grants, stands_in), "{node} while {followed} is followed");
        }
    }
}
