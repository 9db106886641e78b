<script>
// Mermaid is large, so only a page with a diagram loads it. Its prebuilt file also keeps the build short.
import mermaidAddress from 'mermaid/dist/mermaid.min.js?url';

let loading;
let drawings = 0;

function loadMermaid() {
  loading ??= new Promise((resolve, reject) => {
    const script = document.createElement('script');
    script.src = mermaidAddress;
    script.onload = () => resolve(window.mermaid);
    script.onerror = reject;
    document.head.append(script);
  });
  return loading;
}
</script>

<script setup>
import { useData } from 'vitepress';
import { onMounted, ref, watch } from 'vue';

const props = defineProps({ source: { type: String, required: true } });
const { isDark } = useData();
const svg = ref('');

async function draw() {
  const mermaid = await loadMermaid();
  mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' });
  svg.value = (await mermaid.render(`diagram-${drawings++}`, props.source)).svg;
}

onMounted(draw);
watch(isDark, draw);
</script>

<template>
  <div class="diagram" v-html="svg" />
</template>
