// <kv-own-cluster>: the picture of the reader's node. The page around it says how far Python has loaded.
import "../figures/cluster.js";
import { DesignPictures } from "./design-pictures.js";

class OwnCluster extends customElements.get("kv-cluster") {
  pictures = new DesignPictures();

  ready() {
    super.ready();
    this.$(".kv-controls").after(this.pictures.element);
  }

  /** Only the last frame of a scene has pictures. Until it's reached, those of the scene before stay, faded. */
  draw() {
    super.draw();
    const hasPictures = ({ from, value }) => from <= this.at && value.pictures;
    const scene = this.film.scenes.findLast(({ frames }) => frames.some(hasPictures));
    this.pictures.show(scene?.frames.at(-1).value.pictures, { isEarlier: scene !== this.film.sceneAt(this.at) });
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
