//! The caller's OpenTelemetry context.

use opentelemetry::{
    Context,
    trace::{FutureExt, SpanContext, TraceContextExt, TraceFlags, TraceState},
};
use tracing::Instrument;
use tracing_opentelemetry::OpenTelemetrySpanExt;
use tracing_subscriber::layer::SubscriberExt;

use super::lab::{HERE, Net, Peer, open_serving, start};

fn incoming_request() -> Context {
    let state = TraceState::from_key_value([("vendor", "a")]).unwrap();
    let span = SpanContext::new(0x11.into(), 0x22.into(), TraceFlags::SAMPLED, true, state);
    Context::new().with_remote_span_context(span)
}

/// Answers an acquire and its release, which must both belong to the trace of `incoming_request`.
async fn expect_trace(peer: &mut Peer) {
    let want = [&0x11_u128.to_be_bytes()[..], &0x22_u64.to_be_bytes(), &[1]].concat();
    for op in ['A', 'R'] {
        let fields = peer.answer(op, "k", op as u8).await.fields();
        assert_eq!((&fields.trace.unwrap()[..], fields.trace_state), (&*want, "vendor=a"));
    }
}

#[tokio::test(start_paused = true)]
async fn requests_join_the_current_context_without_any_setup() {
    let (broker, _node, mut peer) = open_serving().await;
    tokio::spawn(broker.hold(["k"]).run(async |_| ()).with_context(incoming_request()));
    expect_trace(&mut peer).await;

    start(broker.hold(["k"]));
    assert_eq!(peer.next('A', "k").await.fields().trace, None);
}

#[tokio::test(start_paused = true)]
async fn requests_join_the_current_span_of_tracing() {
    // The default tracer of the layer records nothing, and its spans have the IDs of their parents.
    let _subscriber =
        tracing::subscriber::set_default(tracing_subscriber::registry().with(tracing_opentelemetry::layer()));
    let (broker, _node, mut peer) = open_serving().await;
    let span = tracing::info_span!("import");
    span.set_parent(incoming_request()).unwrap();
    tokio::spawn(broker.hold(["k"]).run(async |_| ()).instrument(span));
    expect_trace(&mut peer).await;
}

#[tokio::test(start_paused = true)]
async fn a_trace_state_is_sent_only_if_the_protocol_can_carry_it() {
    for (state, want) in [(" vendor=a\n".into(), "vendor=a"), ("a=\u{e4}".into(), ""), ("a".repeat(513), "")] {
        let net = Net::default();
        let mut node = net.node(HERE);
        let parent = || Some("00-0102030405060708090a0b0c0d0e0f10-1112131415161718-01".into());
        let builder = net.builder(&[HERE]).trace_parent_fn(parent).trace_state_fn(move || Some(state.clone()));
        start(builder.connect().unwrap().hold(["k"]));
        let fields = node.leader("\n").await.next('A', "k").await.fields();
        assert_eq!((fields.trace.is_some(), fields.trace_state), (true, want));
    }
}
