//! What docs/internals/CLIENT.md and client/DESIGN.md promise, against a scripted server in fake time.

mod acquire;
mod blocker;
mod claims;
mod client_file;
mod cluster;
mod elections;
mod extension;
#[cfg(any(feature = "postgres", feature = "mysql", feature = "sqlite"))]
mod fence;
mod grace;
mod hold;
mod identities;
mod input;
mod jobs;
mod keys;
mod lab;
mod losses;
mod maximums;
mod mismatch;
mod mistakes;
mod observers;
mod outcomes;
mod overload;
mod parent;
mod routes;
mod scheduler;
mod schedules;
mod server;
mod sessions;
mod sharing;
mod slow;
mod source;
mod stops;
mod successes;
mod testing;
mod tickets;
mod traces;
mod waiting;

#[test]
fn modules_import_only_those_before_them() {
    // Each module, with the types that lib.rs exports from it.
    let order = [
        "wire",
        "blocker Blocker",
        "clock",
        "log",
        "identity",
        "input",
        "client_file",
        "intervention Pause Stop",
        "error Error ErrorKind",
        "key key_for",
        "maximum",
        "lock Lock Token Domain",
        "config TlsMode",
        "tls",
        "credentials",
        "addresses",
        "connect",
        "period",
        "terms",
        "cutoff",
        "holders Holder Holders",
        "claim",
        "places",
        "patience",
        "backlog",
        "loss",
        "work_end",
        "requests",
        "encode",
        "session",
        "cluster",
        "unanswered",
        "successes",
        "broker TicketBroker",
        "release",
        "ticket Ticket",
        "acquire",
        "observe Observer",
        "waiting",
        "limit",
        "kept",
        "parent",
        "hold Hold",
        "election",
        "job Job",
        "scheduler",
        "trace",
        "builder Builder",
        "testing",
        "fence",
    ];
    for (at, names) in order.iter().enumerate() {
        let module = names.split(' ').next().unwrap();
        let source = std::fs::read_to_string(format!("src/{module}.rs")).unwrap();
        for import in source.split("\nuse crate::").skip(1).filter_map(|rest| rest.split(';').next()) {
            for later in order[at + 1..].iter().flat_map(|names| names.split(' ')) {
                let mut words = import.split(|c: char| !c.is_alphanumeric() && c != '_');
                assert!(words.all(|word| word != later), "{module} imports {later}");
            }
        }
    }
}
