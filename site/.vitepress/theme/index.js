import theme from 'vitepress/theme-without-fonts';
// This comes second, so that its rules take precedence.
import './style.css';

export default theme;
