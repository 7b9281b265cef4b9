//! Servers with a limited rate, and programs that ask for more.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use tokio::{
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

use super::{
    lab::{Asked, HERE, Net, Peer, acquire, millis, secs, settle},
    slow::{OURS, take_over, two_nodes},
    waiting::Log,
};
use crate::{Error, ErrorKind, TicketBroker, Token, requests::Action};

const LEADER: &str = "Lnode-1:5225\n";
const SINGLE: &str = "\n";
const MAX_ENTRY: usize = 1024;
const SHORT_WAIT: Duration = Duration::from_millis(200);
/// A server this small needs few calls. The wait and the limit on pending acquires are scaled to fit it.
const CAPACITY: u32 = 100;
const SCALED_WAIT: Duration = Duration::from_millis(500);
const SCALED_PENDING: usize = 100;

/// A model of a server with a limited rate. It commits one entry at a time, with the requests that have arrived by
/// then, and never grants the key `held`.
#[derive(Clone, Default)]
struct Server(Arc<Mutex<Model>>);

#[derive(Default)]
struct Model {
    per_commit: Duration,
    /// When the commits of all sessions end.
    busy_until: Option<Instant>,
    locked_at: HashMap<String, Instant>,
    freed_at: HashMap<String, Instant>,
}

impl Server {
    /// Returns a server for this many acquires and releases a second, and its client.
    fn start(ready: &'static str, pairs: u32, max_pending: usize) -> (Self, TicketBroker) {
        let (server, net) = (Self::default(), Net::default());
        let (shared, mut node) = (server.clone(), net.node(HERE));
        tokio::spawn(async move {
            loop {
                tokio::spawn(shared.clone().serve(node.accept().await, ready, secs(1) / (2 * pairs)));
            }
        });
        (server, net.builder(&[HERE]).max_pending(max_pending).connect().unwrap())
    }

    fn model(&self) -> MutexGuard<'_, Model> {
        self.0.lock().unwrap()
    }

    async fn serve(self, mut peer: Peer, ready: &str, per_request: Duration) {
        peer.greet(ready).await;
        peer.state(true).await;
        peer.probes = true;
        let (mut arrived, mut entry, mut committed) = (Vec::new(), Vec::new(), Instant::now());
        loop {
            if entry.is_empty() && !arrived.is_empty() {
                entry = arrived.drain(..arrived.len().min(MAX_ENTRY)).collect();
                let mut model = self.model();
                let start = model.busy_until.map_or_else(Instant::now, |until| until.max(Instant::now()));
                committed = start + model.per_commit + per_request * entry.len() as u32;
                model.busy_until = Some(committed);
            }
            tokio::select! { biased;
                asked = peer.read() => match asked {
                    None => return,
                    Some(asked) => arrived.push(asked),
                },
                () = sleep_until(committed), if !entry.is_empty() => {
                    for asked in entry.drain(..) {
                        if let Some((op, token)) = self.apply(&asked) {
                            peer.send(op, &asked, token).await;
                        }
                    }
                }
            }
        }
    }

    /// Returns the kind and the token of the reply.
    fn apply(&self, asked: &Asked) -> Option<(u8, u64)> {
        let mut model = self.model();
        match asked.op {
            b'R' if asked.token == 0 => Some((b'N', 0)),
            b'C' if asked.key == "held" => Some((b'T', 0)),
            _ if asked.key == "held" => None,
            b'C' if asked.extended.is_none() => None, // its acquire was granted
            b'A' => {
                model.locked_at.insert(asked.key.clone(), Instant::now());
                Some((b'A', asked.owner))
            }
            b'K' => Some((b'K', asked.token)),
            _ => {
                model.freed_at.insert(asked.key.clone(), Instant::now());
                Some((b'R', asked.token.max(1)))
            }
        }
    }

    /// Checks that each key was free at most 5 seconds after its call had returned.
    async fn assert_freed(&self, calls: &[Returned]) {
        sleep(secs(5)).await;
        let model = self.model();
        for Returned { key, at, .. } in calls {
            let (locked, freed) = (model.locked_at.get(key), model.freed_at.get(key));
            assert!(freed >= locked && freed.is_none_or(|freed| *freed <= *at + secs(5)), "{key} stayed locked");
        }
    }
}

#[derive(Clone, Copy, Debug)]
enum Call {
    Hold(Duration),
    Try,
    /// An acquire without a claim, and with a wait of a second.
    Plain,
}

impl Call {
    async fn make(self, broker: &TicketBroker, key: &str) -> Result<(), Error> {
        match self {
            Self::Hold(wait) => broker.hold([key]).wait(wait).run(async |_| ()).await,
            Self::Try => broker.hold([key]).try_once().run(async |_| ()).await,
            Self::Plain => broker.acquire(key, secs(1), secs(30), Duration::ZERO).await?.release().await,
        }
    }
}

struct Returned {
    key: String,
    at: Instant,
    result: Result<(), Error>,
}

/// Makes calls for new keys.
struct Load {
    broker: TicketBroker,
    call: Call,
    running: JoinSet<Returned>,
}

impl Load {
    fn new(broker: TicketBroker, call: Call) -> Self {
        Self { broker, call, running: JoinSet::new() }
    }

    fn start(&mut self, calls: u32) {
        for _ in 0..calls {
            let (broker, call, key) = (self.broker.clone(), self.call, format!("k{}", self.running.len()));
            self.running.spawn(async move {
                let result = Box::pin(call.make(&broker, &key)).await;
                Returned { key, at: Instant::now(), result }
            });
        }
    }

    /// Starts this many calls a second.
    async fn offer(&mut self, rate: u32, seconds: u32) {
        for _ in 0..50 * seconds {
            self.start(rate / 50);
            sleep(millis(20)).await;
        }
    }
}

async fn overload(ready: &'static str, call: Call) {
    let (server, broker) = Server::start(ready, CAPACITY, SCALED_PENDING);
    let holder = tokio::spawn(broker.hold(["long"]).run(async |locks| {
        sleep(secs(5)).await;
        locks[0].remaining()
    }));
    sleep(millis(20)).await;
    let (mut load, began) = (Load::new(broker, call), Instant::now());
    load.offer(10 * CAPACITY, 5).await;
    load.offer(CAPACITY / 2, 4).await;

    let calls = load.running.join_all().await;
    let rate = |from: u32, to: u32| {
        let span = began + secs(from.into())..began + secs(to.into());
        calls.iter().filter(|call| call.result.is_ok() && span.contains(&call.at)).count() as u32 / (to - from)
    };
    println!("{} useful calls a second, then {}", rate(3, 5), rate(8, 9));
    assert!(rate(3, 5) >= CAPACITY / 2, "{} useful calls a second under overload", rate(3, 5));
    assert!(rate(8, 9) >= CAPACITY / 2 * 9 / 10, "{} useful calls a second afterward", rate(8, 9));
    assert!(holder.await.unwrap().unwrap() >= secs(5));
    server.assert_freed(&calls).await;
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_cluster_keeps_doing_useful_work() {
    overload(LEADER, Call::Hold(SCALED_WAIT)).await;
}

#[tokio::test(start_paused = true)]
async fn an_overloaded_single_server_keeps_doing_useful_work() {
    overload(SINGLE, Call::Hold(SCALED_WAIT)).await;
}

#[tokio::test(start_paused = true)]
async fn acquires_without_a_claim_keep_doing_useful_work() {
    overload(SINGLE, Call::Plain).await;
}

#[tokio::test(start_paused = true)]
async fn patient_acquires_do_not_outrun_their_releases() {
    let (server, broker) = Server::start(SINGLE, 200, 512);
    let mut load = Load::new(broker, Call::Hold(secs(3600)));
    load.start(2000);
    let calls = load.running.join_all().await;
    let model = server.model();
    for Returned { key, at, result } in calls {
        result.unwrap();
        assert!(model.freed_at.get(&key).is_some_and(|freed| *freed <= at), "the release of {key} has timed out");
    }
}

#[tokio::test(start_paused = true)]
async fn short_waits_survive_a_burst_and_a_stall_of_a_healthy_server() {
    let short = Call::Hold(SHORT_WAIT);
    for (ready, call, stall) in [(SINGLE, short, 0), (LEADER, short, 2), (SINGLE, Call::Try, 6)] {
        let (server, broker) = Server::start(ready, 50_000, 1024);
        let mut load = Load::new(broker, call);
        load.offer(50, 1).await;
        server.model().per_commit = secs(stall);
        load.start(300);
        settle().await;
        server.model().per_commit = millis(20);
        for returned in load.running.join_all().await {
            returned.result.unwrap_or_else(|err| panic!("{call:?} with a stall of {stall} s: {err}"));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_call_that_is_held_back_says_so_or_goes_to_a_new_leader_at_once() {
    let (broker, mut old, mut next) = two_nodes().await;
    let _tries: Vec<_> = (0..64).map(|_| acquire(&broker, "k", 0)).collect();
    let first = old.next('A', "k").await;
    sleep(secs(6)).await;
    old.send(b'T', &first, 0).await;
    settle().await;

    let began = Instant::now();
    let err = acquire(&broker, "late", 1).await.unwrap().unwrap_err();
    assert!(err.is(ErrorKind::Timeout) && err.is(ErrorKind::ClientCapacity), "{err}");
    assert!(err.to_string().contains("not keeping up") && began.elapsed() == secs(1), "{err}");

    let _late = acquire(&broker, "late", 5);
    sleep(secs(2)).await;
    let elected = Instant::now();
    take_over(&mut next, OURS).await;
    next.next('A', "late").await;
    assert_eq!(elected.elapsed(), Duration::ZERO);
}

#[tokio::test(start_paused = true)]
async fn waiters_without_a_claim_are_no_overload() {
    let (_server, broker) = Server::start(SINGLE, 50_000, 1024);
    Call::Plain.make(&broker, "first").await.unwrap();
    let impatient = acquire(&broker, "held", 1);
    sleep(millis(500)).await;
    let _waiters: Vec<_> = (0..500).map(|_| acquire(&broker, "held", 60)).collect();
    settle().await;
    impatient.abort(); // the answer to its cancel comes late, and behind a large backlog
    sleep(millis(10)).await;
    Call::Hold(SHORT_WAIT).make(&broker, "free").await.unwrap();
}

/// Makes many calls at once, and returns how long they took.
async fn burst(broker: &TicketBroker, call: Call) -> Duration {
    let (mut load, began) = (Load::new(broker.clone(), call), Instant::now());
    load.start(300);
    load.running.join_all().await.into_iter().for_each(|returned| returned.result.unwrap());
    began.elapsed()
}

#[tokio::test(start_paused = true)]
async fn bursts_on_a_healthy_server_do_not_prolong_an_overload() {
    let (server, broker) = Server::start(LEADER, 50_000, 1024);
    let short = Call::Hold(SHORT_WAIT);
    server.model().per_commit = millis(10);
    let usual = burst(&broker, short).await;
    server.model().per_commit = secs(2);
    let stall = async {
        settle().await;
        server.model().per_commit = millis(10);
    };
    tokio::join!(burst(&broker, short), stall);
    for _ in 0..4 {
        burst(&broker, short).await;
        sleep(secs(1)).await;
    }
    assert!(burst(&broker, short).await < 2 * usual);
}

#[tokio::test(start_paused = true)]
async fn waits_that_end_without_a_claim_are_no_overload() {
    let (server, broker) = Server::start(SINGLE, 50_000, 1024);
    server.model().per_commit = millis(10);
    let usual = burst(&broker, Call::Hold(SHORT_WAIT)).await;
    let waiters: Vec<_> = (0..64).map(|_| acquire(&broker, "held", 1)).collect();
    for waiter in waiters {
        waiter.await.unwrap().unwrap_err();
    }
    assert!(burst(&broker, Call::Hold(SHORT_WAIT)).await < 2 * usual);
}

#[tokio::test(start_paused = true)]
async fn many_locks_survive_a_disk_that_is_suddenly_slow() {
    let (server, broker) = Server::start(LEADER, 50_000, 1024);
    let mut holds = JoinSet::new();
    for number in 0..1334 {
        holds.spawn(broker.hold([format!("k{number}")]).run(async |_| sleep(secs(31)).await));
    }
    sleep(secs(6)).await;
    server.model().per_commit = millis(1500);
    sleep(secs(24)).await;
    server.model().per_commit = Duration::ZERO;
    for result in holds.join_all().await {
        result.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn releases_that_are_given_up_are_logged() {
    let (log, _guard) = Log::of_message("release failed, so the key may stay locked until its lease ends");
    let broker = Net::default().builder(&[HERE]).connect().unwrap();
    let release = || broker.release_later("k".into(), Action::release(Token::new(7).unwrap(), None), secs(5));
    let room = u32::try_from(broker.0.later.available_permits()).unwrap();
    let full = broker.0.later.acquire_many(room).await.unwrap();
    (0..3).for_each(|_| release());
    drop(full);
    sleep(secs(10)).await;
    release();
    sleep(secs(6)).await;
    let lines = log.lines();
    assert_eq!(lines.len(), 2, "{lines:?}");
    assert!(lines[0].contains("too many releases are pending (1 so far)") && lines[1].contains("(4 so far)"));
}
