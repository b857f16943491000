//! A node for broadcast with a planted race, on the template of `glomers init`: when another node confirms the values that
//! it was sent, this one also forgets those that have arrived meanwhile.

mod json;
mod maelstrom;

use json::{object, Json};
use maelstrom::Error;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

#[derive(Default)]
struct State {
    known: Vec<Json>,
    /// Values that other nodes have not confirmed yet, by node.
    pending: BTreeMap<String, Vec<Json>>,
}

type Node = Rc<maelstrom::Node<State>>;

fn add(node: &Node, sender: &str, values: &[Json]) {
    let State { known, pending } = &mut *node.state.borrow_mut();
    for value in values {
        if !known.contains(value) {
            known.push(value.clone());
            for (_, unconfirmed) in pending.iter_mut().filter(|(peer, _)| *peer != sender) {
                unconfirmed.push(value.clone());
            }
        }
    }
}

async fn share(node: Node, peer: String) {
    loop {
        node.sleep(Duration::from_millis(200)).await;
        let values = node.state.borrow().pending[&peer].clone();
        if !values.is_empty() {
            let request = object([("type", "share".into()), ("values", values.into())]);
            if node.call(&peer, request, Duration::from_secs(1)).await.is_ok() {
                node.state.borrow_mut().pending.insert(peer.clone(), vec![]);
            }
        }
    }
}

async fn handle(node: Node, src: String, body: Json) -> Result<Json, Error> {
    match body["type"].as_str().unwrap_or_default() {
        "init" => {
            for peer in node.ids.iter().filter(|id| **id != node.id) {
                node.state.borrow_mut().pending.insert(peer.clone(), vec![]);
                node.spawn(share(node.clone(), peer.clone()));
            }
        }
        "broadcast" => add(&node, &src, &[body["message"].clone()]),
        "share" => add(&node, &src, body["values"].items()),
        "read" => return Ok(object([("messages", node.state.borrow().known.clone().into())])),
        _ => {}
    }
    Ok(object([]))
}

fn main() {
    maelstrom::run(handle);
}
