//! The Rust driver for the libraries' table of cases. clients/cases/README.md has its protocol.

mod hold;
mod transaction;

use std::{
    cell::RefCell,
    collections::HashMap,
    env,
    error::Error,
    fmt::{Debug, Display},
    io, process,
    rc::Rc,
    thread,
};

use ticketing::{Lock, TicketBroker, TlsMode};
use tokio::{
    sync::{
        Notify,
        mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel},
    },
    task::{JoinHandle, LocalSet, spawn_local},
};
use tracing::{Event, Level, Subscriber, field::Field, subscriber::set_global_default};
use tracing_subscriber::{
    Layer, Registry,
    layer::{Context, SubscriberExt},
};

/// Prints the library's warnings.
struct Warnings;

impl<S: Subscriber> Layer<S> for Warnings {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if *event.metadata().level() == Level::WARN && event.metadata().target().starts_with("ticketing") {
            let mut fields = Vec::new();
            event.record(&mut |field: &Field, value: &dyn Debug| fields.push(format!("{field}={value:?}")));
            eprintln!("{}", fields.join(" "));
        }
    }
}

/// What all IDs share.
struct Driver {
    broker: TicketBroker,
    /// The brokers of the option `client`, by their files.
    other_brokers: RefCell<HashMap<String, TicketBroker>>,
    /// The first lock of each ID that has held one.
    locks: RefCell<HashMap<String, Vec<Lock>>>,
    databases: transaction::Databases,
}

/// The commands and results of one ID.
struct Dialog {
    id: String,
    commands: UnboundedReceiver<String>,
    /// The reader of the commands is waiting for one, or was dropped while it did.
    is_waiting: bool,
    /// Ends an election.
    shutdown: Rc<Notify>,
    driver: Rc<Driver>,
}

/// How the command `cancel` ends a call.
enum Cancel {
    Abort(JoinHandle<()>),
    ShutDown(Rc<Notify>),
}

impl Dialog {
    async fn next(&mut self) -> String {
        self.is_waiting = true;
        let command = self.commands.recv().await.expect("the process exits before it closes a channel");
        self.is_waiting = false;
        command
    }

    fn say(&self, result: impl Display) {
        println!("{} {}", self.id, result.to_string().replace('\n', " "));
    }
}

fn connect() -> Result<TicketBroker, ticketing::Error> {
    let setting = |name| env::var(name).ok().filter(|value| !value.is_empty());
    let mut builder = TicketBroker::builder().trace_parent_fn(hold::trace_parent);
    if setting("TICKETING_CLIENT_FILE").is_some() {
        return builder.connect();
    }
    if let Some(addrs) = setting("TICKETING_ADDR") {
        builder = builder.addrs(addrs.split(','));
    }
    if let Some(file) = setting("TICKETING_TOKEN_FILE") {
        builder = builder.token_file(file);
    }
    if let Some(file) = setting("TICKETING_CA") {
        builder = builder.tls(TlsMode::Ca(file.into()));
    }
    builder.connect()
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    set_global_default(Registry::default().with(Warnings))?;
    let (other_brokers, locks, databases) = Default::default();
    let driver = Rc::new(Driver { broker: connect()?, other_brokers, locks, databases });
    let (sender, lines) = unbounded_channel();
    thread::spawn(move || {
        drop(io::stdin().lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        process::exit(0);
    });
    LocalSet::new().run_until(dispatch(driver, lines)).await;
    Ok(())
}

async fn dispatch(driver: Rc<Driver>, mut lines: UnboundedReceiver<String>) {
    let mut tasks = HashMap::<String, (UnboundedSender<String>, Option<Cancel>)>::new();
    while let Some(line) = lines.recv().await {
        let (id, command) = line.split_once(' ').expect("each line has an ID");
        let (sender, cancel) = tasks.entry(id.to_owned()).or_insert_with(|| {
            let (sender, commands) = unbounded_channel();
            let shutdown = Rc::new(Notify::new());
            let dialog = Dialog {
                id: id.to_owned(),
                commands,
                is_waiting: false,
                shutdown: shutdown.clone(),
                driver: driver.clone(),
            };
            let task = spawn_local(serve(dialog));
            let is_election = command.contains(" elect=true");
            (sender, Some(if is_election { Cancel::ShutDown(shutdown) } else { Cancel::Abort(task) }))
        });
        if command != "cancel" {
            drop(sender.send(command.to_owned())); // its task may have ended
            continue;
        }
        match cancel.take() {
            Some(Cancel::Abort(task)) => {
                task.abort();
                if task.await.is_err_and(|err| err.is_cancelled()) {
                    println!("{id} end cancelled");
                }
            }
            Some(Cancel::ShutDown(shutdown)) => shutdown.notify_one(),
            None => {}
        }
    }
}

async fn serve(mut dialog: Dialog) {
    let command = dialog.next().await;
    if command.starts_with("hold ") {
        let _panic = ReportPanic(dialog.id.clone());
        hold::run(&mut dialog, &command).await;
    } else {
        transaction::run(&mut dialog, &command).await;
    }
}

/// Prints the result of a hold whose panic has reached the caller.
struct ReportPanic(String);

impl Drop for ReportPanic {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("{} end failed", self.0);
        }
    }
}
