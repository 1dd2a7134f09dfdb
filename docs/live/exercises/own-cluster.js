// <kv-own-cluster>: the picture of the reader's node. The page around it says how far Python has loaded.
import "../figures/cluster.js";

class OwnCluster extends customElements.get("kv-cluster") {
  progress() {}

  disconnectedCallback() {
    this.pause();
  }

  fit() {
    if (this.isConnected) super.fit();
  }
}
customElements.define("kv-own-cluster", OwnCluster);
