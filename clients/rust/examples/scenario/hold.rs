//! The commands of a hold.

use std::{
    collections::HashMap,
    time::{Duration, UNIX_EPOCH},
};

use ticketing::{Error, ErrorKind, Hold, Job, Lock, TicketBroker};
use tokio::sync::Mutex;

use crate::{Dialog, Driver};

type Options<'a> = HashMap<&'a str, &'a str>;

/// The word for each kind of error. The first one that fits counts.
const WORDS: [(ErrorKind, &str); 16] = [
    (ErrorKind::Stopped, "stopped"),
    (ErrorKind::Lost, "lost"),
    (ErrorKind::Interrupted, "cancelled"),
    (ErrorKind::Paused, "paused"),
    (ErrorKind::Done, "done"),
    (ErrorKind::PeriodOver, "period-over"),
    (ErrorKind::Held, "held"),
    (ErrorKind::Nested, "nested"),
    (ErrorKind::Dropped, "dropped"),
    (ErrorKind::AuthenticationFailed, "unauthorized"),
    (ErrorKind::Timeout, "unavailable"),
    (ErrorKind::NoCooldown, "unconfirmed"),
    (ErrorKind::NotRecorded, "unconfirmed"),
    (ErrorKind::InvalidKey, "invalid"),
    (ErrorKind::InvalidOptions, "invalid"),
    (ErrorKind::UnsupportedDuration, "invalid"),
];

tokio::task_local! {
    static TRACE: Option<String>;
}

/// Returns the option `trace` of the calling hold.
pub fn trace_parent() -> Option<String> {
    TRACE.try_with(Clone::clone).ok().flatten()
}

pub async fn run(dialog: &mut Dialog, command: &str) {
    let trace = command.split(' ').find_map(|word| word.strip_prefix("trace="));
    let ending = match TRACE.scope(trace.map(String::from), call(dialog, command)).await {
        Ok(Ok(Some(()))) => "ok".into(),
        Ok(Ok(None)) => "cancelled".into(),
        Ok(Err(_)) => "failed".into(),
        Err(err) => match WORDS.iter().find(|(kind, _)| err.is(*kind)) {
            Some((ErrorKind::Lost | ErrorKind::Timeout, word)) => {
                format!("{word} {}", err.to_string().replace('\n', " "))
            }
            Some((_, word)) => format!("{word}{}", describe_blocker(&err)),
            None => format!("error {err}"),
        },
    };
    dialog.say(format!("end {ending}"));
}

fn describe_blocker(err: &Error) -> String {
    let Some(blocker) = err.blocker() else { return String::new() };
    let name = blocker.holder.bytes().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
    format!(" {} {} x{name} {err}", blocker.holder_count, blocker.held_for.as_millis())
}

/// Returns `None` if an election was shut down.
async fn call(dialog: &mut Dialog, command: &str) -> Result<Result<Option<()>, String>, Error> {
    let mut words = command.split(' ').skip(1);
    let keys = words.next().expect("a hold has keys").split(',');
    let options: Options = words.map(|word| word.split_once('=').expect("an option has a value")).collect();
    let hold = with_options(broker(&dialog.driver, &options)?.hold(keys), &options);

    let is_job = ["job", "schedule", "period", "cooldown"].iter().any(|name| options.contains_key(name));
    let maximum = options.get("maximum").map_or(Duration::MAX, |value| seconds(value));
    if options.contains_key("elect") {
        let shutdown = dialog.shutdown.clone();
        let dialog = &Mutex::new(dialog);
        return hold.elect(shutdown.notified(), |lock| lead(dialog, lock, maximum)).await;
    }
    let returned = if options["form"] == "scheduler" {
        job(hold, &options).run_or_skip(|locks| work(dialog, locks, maximum)).await;
        Ok(())
    } else if is_job {
        job(hold, &options).run(|locks| work(dialog, locks, maximum)).await?
    } else {
        hold.run(|locks| work(dialog, locks, maximum)).await?
    };
    Ok(returned.map(Some))
}

fn broker(driver: &Driver, options: &Options) -> Result<TicketBroker, Error> {
    let Some(file) = options.get("client") else { return Ok(driver.broker.clone()) };
    let mut brokers = driver.other_brokers.borrow_mut();
    if !brokers.contains_key(*file) {
        brokers.insert(
            file.to_string(),
            TicketBroker::builder().trace_parent_fn(trace_parent).client_file(file).connect()?,
        );
    }
    Ok(brokers[*file].clone())
}

fn seconds(value: &str) -> Duration {
    Duration::from_secs(value.parse().expect("times are whole seconds"))
}

fn with_options(hold: Hold, options: &Options) -> Hold {
    options.iter().fold(hold, |hold, (name, value)| match (*name, *value) {
        ("lease", _) => hold.lease(seconds(value)),
        ("wait", "0") => hold.try_once(),
        ("wait", _) => hold.wait(seconds(value)),
        ("slots", _) => hold.slots(value.parse().expect("slots is a number")),
        ("shared", "true") => hold.shared(),
        ("maximum", _) => hold.maximum(seconds(value)),
        ("minimum", _) => hold.minimum(seconds(value)),
        ("stoppable", "true") => hold.stoppable(Duration::MAX),
        _ => hold,
    })
}

fn job(hold: Hold, options: &Options) -> Job {
    options.iter().fold(hold.job(), |job, (name, value)| match (*name, *value) {
        ("job", "true") => job.overdue(Duration::ZERO), // an outcome alone doesn't list the key as a job
        ("schedule", _) => job.schedule(value.replace('_', " ")).zone("UTC"),
        ("period", _) => job.once_per(seconds(value)).zone("UTC"),
        ("at", _) => job.scheduled_at(UNIX_EPOCH + seconds(value)),
        ("again", "true") => job.again(),
        ("every-call", "true") => job.every_call(),
        ("cooldown", _) => job.cooldown(seconds(value)),
        _ => job,
    })
}

async fn lead(dialog: &Mutex<&mut Dialog>, lock: Lock, maximum: Duration) -> Result<(), String> {
    let mut dialog = dialog.lock().await;
    if dialog.is_waiting {
        dialog.next().await; // it was meant to end the previous work, which a loss has dropped
    }
    work(&mut dialog, vec![lock], maximum).await
}

async fn work(dialog: &mut Dialog, locks: Vec<Lock>, maximum: Duration) -> Result<(), String> {
    dialog.driver.locks.borrow_mut().entry(dialog.id.clone()).or_insert_with(|| locks.clone());
    let tokens: Vec<_> = locks.iter().map(|lock| lock.token().to_string()).collect();
    let tick = locks[0].tick().map(|tick| tick.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs().to_string());
    dialog.say(format!("held {} {}", tokens.join(","), tick.as_deref().unwrap_or("-")));

    let is_valid = |lock: &Lock| !lock.remaining().is_zero() && lock.stop_request().is_none();
    loop {
        let command = dialog.next().await;
        match command.as_str() {
            "check" if locks.iter().all(is_valid) => dialog.say("valid"),
            "return" | "check" => return Ok(()),
            "fail" | "timeout" => return Err(format!("the work was told: {command}")),
            "panic" => panic!("the work was told to panic"),
            "extend" => {
                drop(locks[0].extend(maximum));
                dialog.say("extended");
            }
            "await" => {
                locks[0].stopped().await; // a loss drops this future
                return Ok(());
            }
            _ if command.starts_with("hold ") => Box::pin(run(dialog, &command)).await,
            _ => dialog.say("unsupported"),
        }
    }
}
