//! The steps that watch, with etcd-client. story_test.go describes them.

use std::time::Duration;

use etcd_client::{
    Client, DeleteOptions, Event, KeyValue, PutOptions, WatchFilterType, WatchOptions, WatchResponse, WatchStream,
};

use crate::support::{all_byte_values, grant, put, text, Failure, Outcome};

pub async fn next(stream: &mut WatchStream) -> Result<WatchResponse, Failure> {
    Ok(stream.message().await?.ok_or("the stream has ended")?)
}

/// Returns a stream whose watch the server has created.
async fn open(client: &mut Client, key: &str, options: WatchOptions) -> Result<WatchStream, Failure> {
    let mut stream = client.watch(key, Some(options)).await?;
    next(&mut stream).await?;
    Ok(stream)
}

/// Returns the events of as many responses as it takes to have at least `count`.
pub async fn events(stream: &mut WatchStream, count: usize) -> Result<Vec<Event>, Failure> {
    let mut events = Vec::new();
    while events.len() < count {
        let response = next(stream).await?;
        if response.canceled() {
            return Err(format!("{response:?}").into());
        }
        events.extend_from_slice(response.events());
    }
    Ok(events)
}

pub fn values(events: &[Event]) -> String {
    let values: Vec<_> = events.iter().map(|event| value(event.kv())).collect();
    values.join(",")
}

fn value(kv: Option<&KeyValue>) -> String {
    kv.map_or(String::new(), |kv| text(kv.value()))
}

fn kind(event: &Event) -> String {
    format!("{:?}", event.event_type()).to_uppercase()
}

/// Returns the first values of a new watch, or how it was canceled.
pub async fn first_values(client: &mut Client, key: &str, revision: i64) -> Outcome {
    let options = WatchOptions::new().with_start_revision(revision);
    let mut stream = client.watch(key, Some(options)).await?;
    loop {
        let response = next(&mut stream).await?;
        if response.canceled() {
            let compacted = response.compact_revision() > 0;
            return Ok(format!("refused[watch {}, compacted {compacted}]", response.watch_id()));
        }
        if !response.events().is_empty() {
            return Ok(values(response.events()));
        }
    }
}

pub async fn lease_expiry(client: &mut Client) -> Outcome {
    let deletes = WatchOptions::new().with_filters([WatchFilterType::NoPut]);
    let mut stream = open(client, "expiring", deletes).await?;
    let on_lease = PutOptions::new().with_lease(grant(client, 5).await?);
    client.put("expiring", "", Some(on_lease)).await?;
    Ok(kind(&events(&mut stream, 1).await?[0]))
}

pub async fn watch(client: &mut Client) -> Outcome {
    let mut stream = open(client, "watch/", WatchOptions::new().with_prefix().with_prev_key()).await?;
    put(client, "watch/a", "1").await?;
    put(client, "watch/a", "2").await?;
    client.delete("watch/a", None).await?;
    let describe = |event: &Event| format!("{}({}>{})", kind(event), value(event.prev_kv()), value(event.kv()));
    let described: Vec<_> = events(&mut stream, 3).await?.iter().map(describe).collect();
    Ok(described.join(","))
}

pub async fn history(client: &mut Client) -> Outcome {
    let first = put(client, "history", "1").await?;
    put(client, "history", "2").await?;
    client.delete("history", None).await?;
    let options = WatchOptions::new().with_start_revision(first).with_filters([WatchFilterType::NoDelete]);
    let mut stream = open(client, "history", options).await?;
    put(client, "history", "3").await?;
    Ok(values(&events(&mut stream, 3).await?))
}

pub async fn large_revision(client: &mut Client) -> Outcome {
    let mib = all_byte_values(1 << 20);
    for key in ["big/a", "big/b", "big/c"] {
        client.put(key, mib.clone(), None).await?;
    }
    // The watch may be on a member that has yet to apply the puts.
    let deletes = WatchOptions::new().with_filters([WatchFilterType::NoPut]);
    let mut stream = open(client, "big/", deletes.with_prefix().with_prev_key().with_fragment()).await?;
    client.delete("big/", Some(DeleteOptions::new().with_prefix())).await?;
    let events = events(&mut stream, 3).await?;
    let intact = events.iter().filter_map(Event::prev_kv).filter(|kv| kv.value() == mib);
    Ok(intact.count().to_string())
}

pub async fn progress(client: &mut Client) -> Outcome {
    let mut stream = open(client, "idle", WatchOptions::new()).await?;
    let written = put(client, "busy", "").await?;
    loop {
        stream.request_progress().await?;
        // etcd drops a request that it cannot answer at once.
        let Ok(response) = tokio::time::timeout(Duration::from_secs(1), next(&mut stream)).await else {
            continue;
        };
        if response?.header().is_some_and(|header| header.revision() >= written) {
            return Ok("reported".into());
        }
    }
}
