// <kv-own-cluster>: the picture of the reader's node. The page around it says how far Python has loaded.
import "../figures/cluster.js";
import { DesignPictures } from "./design-pictures.js";

class OwnCluster extends customElements.get("kv-cluster") {
  pictures = new DesignPictures();

  ready() {
    super.ready();
    this.$(".kv-controls").after(this.pictures.element);
  }

  /** Only some frames have pictures: a scene's last one, and those with news of a server. In others, they fade. */
  draw() {
    super.draw();
    const reached = this.film.scenes.flatMap(({ frames }) => frames).filter(({ from }) => from <= this.at);
    const pictured = reached.findLast(({ value }) => value.pictures);
    this.pictures.show(pictured?.value.pictures, { isEarlier: pictured !== reached.at(-1) });
  }

  progress() {}

  disconnectedCallback() {
    this.pause();
  }

  fit() {
    if (this.isConnected) super.fit();
  }
}
customElements.define("kv-own-cluster", OwnCluster);
